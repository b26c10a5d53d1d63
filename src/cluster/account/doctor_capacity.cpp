#include "cluster/account/doctor_capacity.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <re2/re2.h>

namespace terrace::cluster {

namespace {

// Each family of instance types has a quota for on-demand and one for spot instances.
// https://docs.aws.amazon.com/ec2/latest/instancetypes/ec2-instance-quotas.html
struct FamilyQuota {
  std::string_view prefix;
  std::string_view name;
  std::string_view on_demand;
  std::string_view spot;
};
// The first matching row applies.
constexpr FamilyQuota kFamilyQuotas[] = {
    {"dl", "DL", "L-6E869C2A", "L-85EED4F7"},      {"f", "F", "L-74FC7D96", "L-88CF9481"},
    {"g", "G and VT", "L-DB2E81BA", "L-3819A6DF"}, {"hpc", "HPC", "L-F7808C92", ""},
    {"inf", "Inf", "L-1945791B", "L-B5D1601B"},    {"mac", "Mac", "", ""},
    {"p", "P", "L-417A185B", "L-7212CCBC"},        {"trn", "Trn", "L-2C3B7624", "L-6B0D517C"},
    {"u", "High Memory", "L-43DA4232", ""},        {"vt", "G and VT", "L-DB2E81BA", "L-3819A6DF"},
    {"x", "X", "L-7295265B", "L-E3A00192"},        {"", "", "L-1216C47A", "L-34B43A08"},
};

// Returns an empty demand on the quota that applies to such an instance.
VcpuDemand quota_of(const std::string& type, bool is_spot) {
  const FamilyQuota& family =
      *std::ranges::find_if(kFamilyQuotas, [&](const FamilyQuota& each) { return type.starts_with(each.prefix); });
  VcpuDemand demand;
  demand.quota_code = is_spot ? family.spot : family.on_demand;
  demand.what = is_spot ? "spot vCPUs" : "vCPUs";
  if (!family.name.empty()) demand.what += fmt::format(" of {} instances", family.name);
  return demand;
}

class VcpuCounter {
 public:
  VcpuCounter(const std::vector<RunningInstance>& running, const std::map<std::string, int>& vcpus)
      : running_(running), vcpus_(vcpus) {}

  void add(const DesiredGroup& group, bool is_optional) {
    // Running nodes stay until a roll, whatever their type. AWS launches on-demand nodes first.
    const int runs = static_cast<int>(std::ranges::count(running_, group.role, &RunningInstance::role));
    const int runs_on_demand = static_cast<int>(std::ranges::count_if(
        running_, [&](const RunningInstance& each) { return each.role == group.role && !each.is_spot; }));
    const int missing = std::max(0, group.on_demand + group.spot - runs);
    const int on_demand = group.spot == 0 ? missing : std::clamp(group.on_demand - runs_on_demand, 0, missing);
    const std::string& smallest =
        *std::ranges::min_element(group.types, {}, [&](const auto& each) { return size(each); });
    add_nodes(group.role, group.types.front(), false, group.on_demand, on_demand, is_optional);
    add_nodes(group.role, smallest, true, group.spot, missing - on_demand, is_optional);
  }

  std::vector<VcpuDemand> take() {
    std::vector<VcpuDemand> demands;
    for (auto& [code, demand] : demands_) {
      demand.in_use = used(code, nullptr);
      demand.roll += largest_node_[code];
      demands.push_back(std::move(demand));
    }
    return demands;
  }

 private:
  int size(const std::string& type) const { return vcpus_.contains(type) ? vcpus_.at(type) : 0; }

  // Returns the vCPUs in use under a quota: by all instances, or by the nodes of `role`.
  int used(const std::string& code, const std::string* role) const {
    int sum = 0;
    for (const RunningInstance& each : running_) {
      if ((role == nullptr || each.role == *role) && quota_of(each.type, each.is_spot).quota_code == code)
        sum += size(each.type);
    }
    return sum;
  }

  void add_nodes(const std::string& role, const std::string& type, bool is_spot, int desired, int missing,
                 bool is_optional) {
    const VcpuDemand empty = quota_of(type, is_spot);
    const std::string& code = empty.quota_code;
    if (desired == 0 || size(type) == 0 || code.empty()) return;
    VcpuDemand& demand = demands_.try_emplace(code, empty).first->second;
    (is_optional ? demand.needed_optional : demand.needed) += missing * size(type);
    if (is_optional) return;
    // A roll changes the running nodes to the desired type, and launches each before it terminates an old one.
    demand.roll += std::max(0, (desired - missing) * size(type) - used(code, &role));
    largest_node_[code] = std::max(largest_node_[code], size(type));
  }

  const std::vector<RunningInstance>& running_;
  const std::map<std::string, int>& vcpus_;
  std::map<std::string, VcpuDemand> demands_;  // both maps are keyed by quota code
  std::map<std::string, int> largest_node_;
};

}  // namespace

std::vector<DesiredGroup> desired_groups(const Values& values, const std::set<std::string>& stacks) {
  std::vector<DesiredGroup> groups;
  for (const std::string role : {"etcd", "worker", "admiral"}) {
    if (!stacks.contains(role)) continue;
    const std::string size = role + "_size", spot = role + "_spot", type = role + "_instance_type";
    // A group that scales by itself starts at its minimum.
    const char* bound = values.flag(size, "automatic") ? "min" : "desired";
    const int nodes = static_cast<int>(role == "etcd" ? values.number(size, 1) : values.number(size, bound, 1));
    std::vector<std::string> spot_types = values.texts(spot, "instance_types");
    if (spot_types.empty()) {
      groups.push_back({role, type, {values.text(type, "t3.micro")}, nodes, 0});
      continue;
    }
    const int base = std::min(nodes, static_cast<int>(values.number(spot, "on_demand_base", 0)));
    const double above = std::ceil((nodes - base) * values.number(spot, "on_demand_percent", 0) / 100);
    const int on_demand = base + static_cast<int>(above);
    groups.push_back({role, "instance_types of " + spot, std::move(spot_types), on_demand, nodes - on_demand});
  }
  return groups;
}

std::vector<VcpuDemand> vcpu_demands(const std::vector<DesiredGroup>& groups, const std::set<std::string>& optional,
                                     const std::vector<RunningInstance>& running,
                                     const std::map<std::string, int>& vcpus) {
  VcpuCounter counter(running, vcpus);
  for (const DesiredGroup& group : groups) counter.add(group, optional.contains(group.role));
  return counter.take();
}

Finding quota_finding(const std::string& what, int in_use, int needed, std::optional<double> allowed) {
  const auto are = [](int count) { return count == 1 ? "is" : "are"; };
  std::string unit = what;  // such as "VPCs" or "spot vCPUs of G instances"
  if (needed == 1) RE2::Replace(&unit, "(VPC|vCPU)s", "\\1");
  if (!allowed)
    return {Finding::Level::kWarning, "quota", fmt::format("Cannot read the quota for {}", what),
            fmt::format("{} {} in use, {} more {} needed. See Service Quotas in the AWS console.", in_use, are(in_use),
                        needed, are(needed))};
  if (needed > 0 && in_use + needed > *allowed)
    return {Finding::Level::kError, "quota",
            fmt::format("{} {} {} needed, {} {} in use, and the quota is {:.0f}", needed, unit, are(needed), in_use,
                        are(in_use), *allowed),
            kIncreaseQuota};
  return {Finding::Level::kOk, "quota",
          fmt::format("{} {} needed, {} of {:.0f} in use", needed, unit, in_use, *allowed), ""};
}

std::vector<Finding> vcpu_findings(const VcpuDemand& demand, std::optional<double> allowed) {
  const int all = demand.needed + demand.needed_optional;
  const bool all_fit = !allowed || demand.in_use + all <= *allowed;
  std::vector<Finding> findings = {quota_finding(demand.what, demand.in_use, all_fit ? all : demand.needed, allowed)};
  if (!allowed || findings.front().level == Finding::Level::kError) return findings;
  if (!all_fit && demand.needed_optional > 0)
    findings.push_back({Finding::Level::kWarning, "quota",
                        fmt::format("\"terrace up all\" would use {} {}, and the quota is {:.0f}", demand.in_use + all,
                                    demand.what, *allowed),
                        std::string("The quota is enough for \"terrace up worker\". ") + kIncreaseQuota});
  const int rolling = demand.in_use + (all_fit ? all : demand.needed) + demand.roll;
  if (demand.roll > 0 && rolling > *allowed)
    findings.push_back(
        {Finding::Level::kWarning, "quota",
         fmt::format("a roll launches each new node before it terminates the old one, which would use {} {}, and the "
                     "quota is {:.0f}",
                     rolling, demand.what, *allowed),
         std::string(kIncreaseQuota) + " Until then, \"terrace roll -max-surge=0 worker\" terminates a worker first."});
  return findings;
}

}  // namespace terrace::cluster
