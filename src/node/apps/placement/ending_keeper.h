// Acts on node/apps/tasks/endings.h: starts the stopped tasks again that Docker has given up, and marks the services
// that are done. Runs on the swarm leader.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "node/apps/state/observed_state.h"
#include "node/apps/tasks/slots.h"
#include "node/runtime/first_seen.h"

namespace terrace::node {

// Returns the spec that marks a service as done, or that takes its replicas before Docker would start them again.
std::optional<nlohmann::json> done_spec(const Service& service, const std::vector<Slot>& slots,
                                        const std::set<std::string>& ready_nodes);

class EndingKeeper {
 public:
  EndingKeeper(DockerEngine& docker, const ObservedState& observed, const Clock& clock, Log& log)
      : docker_(docker), observed_(observed), clock_(clock), log_(log) {}

  // The `held` applications are left as they are.
  Task<Status<>> reconcile(std::set<std::string> held);

 private:
  DockerEngine& docker_;
  const ObservedState& observed_;
  const Clock& clock_;
  Log& log_;
  FirstSeen gaps_;  // of the slots without a task, and of the services that are done
};

}  // namespace terrace::node
