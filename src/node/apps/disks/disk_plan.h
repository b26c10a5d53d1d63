// Decides what becomes of the data disks: docs/operate/disks.md as pure functions. DiskKeeper and the simulation use
// them.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/apps/disks/disk_view.h"

namespace terrace::node {

struct DiskPlan {
  DiskBook book;
  std::vector<DiskCall> calls = {};  // to make once the book is stored
  std::string shortage = {};         // why the cluster needs another worker; empty if it does not
};

// `view.swarm.disks` must be the stored book.
DiskPlan plan_disks(const DiskView& view, DiskBook book);

void note_result(DiskBook& book, const DiskCall& call, const Result<std::string>& result, int64_t now);
// For a leader that may not even describe volumes.
void note_denial(DiskBook& book, const std::set<Place>& places, const Error& error);

// What a plan must know.
struct DiskQuestions {
  std::set<std::string> volumes;    // for DiskCloud::describe
  std::set<std::string> instances;  // the same
  std::set<std::string> nodes;      // for DiskNodes::ask
  std::set<std::string> silent;     // for ClusterGroups::terminated
  std::optional<int64_t> pause;     // the seconds between two plans; nullopt if there is nothing to plan
};
DiskQuestions questions_of(const VolumeView& swarm, const VolumeLedger& ledger, const DiskBook& book,
                           const std::set<Place>& wanted, const DiskRequests& requests);

// Returns the places that get their first copies with `next`, although their disks would still go with their nodes.
// No task starts on a copy before the ledger with it is stored, so that must wait.
std::set<Place> unprotected_places(const VolumeView& swarm, const DiskBook& book, const VolumeLedger& stored,
                                   const VolumeLedger& next);

}  // namespace terrace::node
