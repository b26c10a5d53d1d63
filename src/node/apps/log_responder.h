// Responds to the log requests in the bucket (node/apps/logs.h) with logs from Docker's API. Runs on the swarm leader.
#pragma once

#include <map>
#include <string>

#include "base/loop.h"
#include "node/apps/request_logs.h"
#include "node/apps/state/observed_state.h"
#include "node/apps/tasks/logs.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

class LogResponder {
 public:
  LogResponder(const Clock& clock, TaskGroup& tasks, BucketStore& store, DockerEngine& docker,
               const ObservedState& observed, RequestLogs requests, Log& log)
      : clock_(clock),
        tasks_(tasks),
        store_(store),
        docker_(docker),
        observed_(observed),
        requests_(std::move(requests)),
        log_(log) {}

  // Responds to all pending requests in the background. If it is already doing so, it lists them again afterwards.
  // Also deletes its responses that are an hour old.
  void start();

 private:
  Task<void> run();
  Task<void> respond_to_all();
  Task<LogResponse> logs_of(LogRequest request);

  const Clock& clock_;
  TaskGroup& tasks_;
  BucketStore& store_;
  DockerEngine& docker_;
  const ObservedState& observed_;
  RequestLogs requests_;
  Log& log_;
  WarnOnce warnings_{log_};
  std::map<std::string, Duration> responses_;  // when each key was written; monotonic
  bool is_running_ = false;
  bool has_news_ = false;  // start() was called since the last listing
};

}  // namespace terrace::node
