// Keeps the history of the applications' load in the bucket. Runs on the swarm leader, and writes in the background.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "base/loop.h"
#include "node/apps/watch/load_sampler.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

class LoadKeeper {
 public:
  LoadKeeper(const Clock& clock, TaskGroup& tasks, DurableStore& store, Log& log)
      : clock_(clock), tasks_(tasks), store_(store), warnings_(log) {}

  // Calls `usage` only every few seconds.
  void reconcile(const AppsReport& report, const std::function<Usage()>& usage, const WorkerReports& workers);

 private:
  Task<void> store_all();
  Task<Status<>> store(std::map<std::string, LoadSample> samples);

  const Clock& clock_;
  TaskGroup& tasks_;
  DurableStore& store_;
  WarnOnce warnings_;
  LoadSampler sampler_;
  std::optional<Duration> observed_;                        // monotonic
  std::deque<std::map<std::string, LoadSample>> unstored_;  // one entry for each interval
  bool is_storing_ = false;
};

}  // namespace terrace::node
