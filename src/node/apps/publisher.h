// Builds the status of the applications and publishes it in the bucket. Runs on the swarm leader.
#pragma once

#include <optional>
#include <string>

#include "node/apps/desired_state.h"
#include "node/apps/observed_state.h"
#include "node/apps/report.h"

namespace terrace::node {

// Returns the status of every application that has a record, and the unreachable nodes as problems.
AppsReport build_report(const DesiredState& desired, const ObservedState& observed);

class StatusPublisher {
 public:
  StatusPublisher(DurableStore& store, const Clock& clock) : store_(store), clock_(clock) {}

  // Sets the report's time and writes it. An unchanged report is written every 30 seconds, as a heartbeat.
  Task<Status<std::string>> publish(AppsReport report);
  // Makes the next publish() write.
  void reset() { published_.reset(); }

 private:
  DurableStore& store_;
  const Clock& clock_;
  std::optional<Duration> published_;  // monotonic
  std::string content_;                // of the last report, without its time
};

}  // namespace terrace::node
