// Builds the status of the applications and publishes it in the bucket. Runs on the swarm leader.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "node/apps/state/desired_state.h"
#include "node/apps/state/observed_state.h"
#include "node/apps/state/report.h"
#include "node/runtime/activity.h"

namespace terrace::node {

// Returns the status of every application that has a record or services. Its problems are unreachable nodes,
// and requests that can't be read.
AppsReport build_report(const DesiredState& desired, const ObservedState& observed);

class StatusPublisher {
 public:
  StatusPublisher(DurableStore& store, const Clock& clock, const Activity& activity)
      : store_(store), clock_(clock), activity_(activity) {}

  // Sets the report's time and writes it. An unchanged report is written as a heartbeat, at the activity's interval.
  // A change of the usage alone waits for that, unless an operator is active. `usage` is called only then.
  Task<Status<>> publish(AppsReport report, std::function<Usage()> usage = {});

 private:
  DurableStore& store_;
  const Clock& clock_;
  const Activity& activity_;
  std::optional<Duration> published_;  // monotonic
  std::string content_;                // of the last report, without its time and usage
  std::optional<Usage> usage_;         // of the last report
};

}  // namespace terrace::node
