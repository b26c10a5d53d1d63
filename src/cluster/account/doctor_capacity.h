// Decides whether the account's vCPU quotas have room for the configured nodes. Pure: doctor.cpp calls AWS.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/account/doctor.h"

namespace terrace::cluster {

inline constexpr const char* kIncreaseQuota =
    "Request an increase under Service Quotas in the AWS console. For a new account this takes some time.";

struct DesiredGroup {
  std::string role;
  std::string variable;            // the variable that sets its types
  std::vector<std::string> types;  // on-demand nodes get the first, spot nodes any
  int on_demand = 0;
  int spot = 0;
};

// Returns the node groups that these stacks configure.
std::vector<DesiredGroup> desired_groups(const Values& values, const std::set<std::string>& stacks);

struct RunningInstance {
  std::string type;
  bool is_spot = false;
  std::string role;  // empty unless it is a node of this cluster
};

// The demand of the groups on one quota, in vCPUs.
struct VcpuDemand {
  std::string quota_code;
  std::string what;  // "vCPUs", "spot vCPUs"
  int in_use = 0;
  int needed = 0;           // for the nodes that are not running yet
  int needed_optional = 0;  // the same for the groups of optional stacks
  int roll = 0;             // for a roll, in addition to `needed`
};

// Returns a demand for each quota that a group uses. Instance types that are missing in `vcpus` are not counted.
std::vector<VcpuDemand> vcpu_demands(const std::vector<DesiredGroup>& groups, const std::set<std::string>& optional,
                                     const std::vector<RunningInstance>& running,
                                     const std::map<std::string, int>& vcpus);

// `allowed` is nullopt if the quota could not be read.
Finding quota_finding(const std::string& what, int in_use, int needed, std::optional<double> allowed);
std::vector<Finding> vcpu_findings(const VcpuDemand& demand, std::optional<double> allowed);

}  // namespace terrace::cluster
