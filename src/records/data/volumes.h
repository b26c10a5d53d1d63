// The ledger that lists the copies of the applications' volumes. Times are seconds since 1970.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "records/cluster/repairs.h"
#include "records/storage/document.h"

namespace terrace::inline records {

enum class CopyState : uint8_t {
  kInUse,
  kUnused,
  kFilling,   // by a move or a restore
  kObsolete,  // it has moved away, was not filled, or is deleted
  kLost,
};

// The first start on a new volume, in which a database loads its init scripts.
enum class FirstStart : uint8_t { kOver, kOpen, kCutOff };

// Where data is kept: the disk of one instance. Only node::reach_of() says which node can get at it.
struct Place {
  Place() = default;  // nowhere
  explicit Place(std::string instance) : name(std::move(instance)) {}
  auto operator<=>(const Place&) const = default;

  std::string name;  // the instance's ID, as in records, messages and -node=
};
using PlacedVolumes = std::map<Place, std::set<std::string>>;

// A local volume or a writable bind mount in one place.
struct VolumeCopy {
  std::string app;  // may be empty if `is_found`
  std::string name;
  Place place;
  CopyState state = CopyState::kUnused;
  std::string id = {};        // stays through moves and restores
  uint64_t number = 1;        // only further replicas use the copies after the first
  std::string identity = {};  // that the volume carries on its node; empty until the node has reported it
  // The services that are placed here, or last were. Each has the number of nodes that it asked for.
  std::map<std::string, uint64_t> services = {};
  std::set<std::string> paths = {};  // where they mount it: "SERVICE:PATH"
  bool is_empty = false;             // no task has had it yet, or its files are erased
  bool is_found = false;             // its node reports it, but terrace has not put it there
  bool is_missing = false;           // it is lost, but its node is not
  int64_t born = 0;                  // when its data began empty; 0 if that is unknown
  int64_t since = 0;                 // when it came to this node, or became obsolete
  std::string loss = {};             // a sentence, if it stands in for data that is gone
  std::string loss_request = {};     // the application's request at that time; the next one clears `loss`
  FirstStart first_start = FirstStart::kOver;
  std::string first_task = {};  // the ID of the task that fills it, and is not healthy yet
  bool operator==(const VolumeCopy&) const = default;

  bool is_live() const { return state == CopyState::kInUse || state == CopyState::kUnused; }
  bool is_lost() const { return state == CopyState::kLost; }
  bool is_leftover() const { return state == CopyState::kFilling || state == CopyState::kObsolete; }
  // Returns whether its node must be kept. A copy that is only reserved for later tasks has no data.
  bool may_have_data() const { return state == CopyState::kInUse || (state == CopyState::kUnused && !is_empty); }
  // Returns whether the application's services may be placed on it, or wait for it.
  bool belongs_to(const std::string& owner) const { return app == owner && !is_found && !is_leftover(); }
};

// Where the volumes of one service are. Version 0.2 and earlier read and write only these.
struct VolumeHome {
  std::string app;
  std::string service;  // as in the Compose file
  std::set<std::string> volumes;
  uint64_t tasks = 0;
  std::set<std::string> instances = {};  // that last ran those tasks
  std::set<std::string> gone = {};       // the same, but terminated or terminating
  std::string loss = {};
  std::string loss_request = {};
  bool awaits_restore = false;
  int64_t moved = 0;  // when the volumes last got other instances; earlier tasks tell nothing
  bool operator==(const VolumeHome&) const = default;
};

struct VolumeLedger {
  std::vector<VolumeCopy> copies = {};
  std::map<std::string, int64_t> deleted = {};  // when an operator gave up each of these volumes
  std::vector<VolumeHome> homes = {};           // follow from the copies, unless version 0.2 has stored them
  bool operator==(const VolumeLedger&) const = default;

  // Returns the volumes that would be lost with each instance, whichever version has stored the ledger.
  NodeVolumes guarded() const;
};

void describe_copy_state(Fields& fields, CopyState& state);
void describe(Fields& fields, VolumeLedger& ledger);

}  // namespace terrace::inline records
