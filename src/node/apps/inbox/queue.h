// Puts an application's deploys, runs and jobs in one order: that in which they were sent. A pure function says what
// each waits for; the swarm leader obeys that, and reports it.
//
// A request begins once all earlier ones have begun, and the earlier backups, restores and deletions have done their
// work. Only a deploy may pass them, to take the place of one that has not ended. So no request waits for a later one.
// The waiting changes of an application take their turn together, at the place of the last, unless a run lies between.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/apps/data/data_jobs.h"
#include "records/pending.h"

namespace terrace::node {

struct QueueView {
  const AllChanges& desired;
  const AppRecords& records;
  const DockerView& docker;
  const RunBook& runs;
  const DataBook& jobs;
  const std::vector<Run>& requested_runs;  // these two may have some that the books have, too
  const DataRequests& requested_jobs;
};

struct RequestQueue {
  std::vector<PendingRequest> requests;       // the oldest first
  std::map<std::string, size_t> due_changes;  // how many of an application's waiting changes have their turn
  // Those that may not begin yet.
  std::set<std::string> deferred_apps;  // whose next rollout waits
  std::set<std::string> deferred_runs;  // by Run::name()
  std::set<std::string> deferred_jobs;  // by ID
};

RequestQueue queue_of(const QueueView& view);

}  // namespace terrace::node
