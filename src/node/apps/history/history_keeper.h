// Keeps the applications' history in the bucket. Runs on the swarm leader, and writes only when something has happened.
#pragma once

#include <string>
#include <vector>

#include "node/apps/history/next_history.h"
#include "node/apps/state/desired_state.h"
#include "node/apps/state/observed_state.h"
#include "records/storage/cached_record.h"

namespace terrace::node {

class HistoryKeeper {
 public:
  HistoryKeeper(DurableStore& store, const DesiredState& desired, const ObservedState& observed, const Clock& clock)
      : stored_(store, kAppHistory), desired_(desired), observed_(observed), clock_(clock) {}

  // The next pass enters it.
  void note_move(std::string app, std::string detail);
  // The desired and the observed state must be loaded. `data` is null while it is unknown.
  Task<Status<>> reconcile(const DataBook* data, const DatabaseBook& databases);
  void add_to(AppsReport& report) const;
  const AppHistory& history() const { return stored_.value(); }

 private:
  CachedRecord<AppHistory> stored_;
  const DesiredState& desired_;
  const ObservedState& observed_;
  const Clock& clock_;
  std::vector<TaskMove> moves_;
};

}  // namespace terrace::node
