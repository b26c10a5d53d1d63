// Whether the account's vCPU quotas have room for the nodes that the values ask for. Pure; doctor.cpp asks AWS.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/doctor.h"

namespace terrace::cluster {

inline constexpr const char* kIncreaseQuota =
    "Request an increase under Service Quotas in the AWS console. For a new account this takes some time.";

struct WantedGroup {
  std::string role;
  std::string variable;            // where the operator sets its types
  std::vector<std::string> types;  // on-demand nodes get the first, spot nodes any
  int on_demand = 0;
  int spot = 0;
};

// The node groups of these stacks.
std::vector<WantedGroup> wanted_groups(const Values& values, const std::set<std::string>& stacks);

struct RunningInstance {
  std::string type;
  bool is_spot = false;
  std::string role;  // empty unless it is a node of this cluster
};

// What the groups ask of one quota, in vCPUs.
struct VcpuDemand {
  std::string quota_code;
  std::string what;  // "vCPUs", "spot vCPUs"
  int in_use = 0;
  int needed = 0;           // by the nodes that are missing
  int needed_optional = 0;  // the same for the groups of optional stacks
  int roll = 0;             // what a roll needs beyond `needed`
};

// One for each quota that a group uses. Instance types that are missing in `vcpus` are not counted.
std::vector<VcpuDemand> vcpu_demands(const std::vector<WantedGroup>& groups, const std::set<std::string>& optional,
                                     const std::vector<RunningInstance>& running,
                                     const std::map<std::string, int>& vcpus);

// `allowed` is empty where AWS does not tell the quota.
Finding quota_finding(const std::string& what, int in_use, int needed, std::optional<double> allowed);
std::vector<Finding> vcpu_findings(const VcpuDemand& demand, std::optional<double> allowed);

}  // namespace terrace::cluster
