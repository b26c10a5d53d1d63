// The stack https, as operators' commands see it: the load balancer's view of the workers, and the domain's delegation.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "aws/provider/backend.h"
#include "cluster/account/doctor.h"
#include "cluster/groups.h"

namespace terrace::cluster {

struct TargetHealth {
  std::string state;  // "initial", "healthy", "unhealthy", "draining", ...
  std::string why;
};
// By instance. nullopt if the group is not behind the load balancer of the stack https.
using HttpsTargets = std::optional<std::map<std::string, TargetHealth>>;
// Sends no request for such a group.
Task<Result<HttpsTargets, aws::ApiError>> read_https_targets(aws::Backend& backend, std::string cluster, Group group);

// Returns the name servers of a domain in lower case, without their last dots, as this machine's resolver finds them.
// There are none if the domain does not exist. Blocks for some seconds at most.
Result<std::set<std::string>, std::string> look_up_name_servers(const std::string& domain);
// Returns the same from a DNS response.
Result<std::set<std::string>, std::string> name_servers_in(const std::string& response);

// ACM issues no certificate until the registrar or the parent zone delegates the domain to its zone in Route 53.
Finding delegation_finding(const std::string& domain, const std::set<std::string>& of_zone,
                           const Result<std::set<std::string>, std::string>& found);
Task<Finding> examine_delegation(aws::Backend& backend, std::string cluster, std::string domain,
                                 decltype(&look_up_name_servers) look_up);

}  // namespace terrace::cluster
