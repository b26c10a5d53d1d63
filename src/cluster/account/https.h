// The stack https, as operators' commands see it: the load balancer's view of the workers.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "aws/provider/backend.h"
#include "cluster/groups.h"

namespace terrace::cluster {

struct TargetHealth {
  std::string state;  // "initial", "healthy", "unhealthy", "draining", ...
  std::string why;
  std::string reason = {};  // "Target.NotInUse"
};
// By instance. nullopt if the group is not behind the load balancer of the stack https.
using HttpsTargets = std::optional<std::map<std::string, TargetHealth>>;
// Sends no request for such a group.
Task<Result<HttpsTargets, aws::ApiError>> read_https_targets(aws::Backend& backend, std::string cluster, Group group);
// Returns whether no listener sends requests to the target group.
bool are_unused(const std::map<std::string, TargetHealth>& targets);

}  // namespace terrace::cluster
