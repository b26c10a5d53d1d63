#include "node/apps/tasks/placement.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <limits>
#include <optional>

#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

// `block` is an IPv4 address or a CIDR block.
bool is_in_block(const std::string& address, const std::string& block) {
  const size_t slash = block.find('/');
  const int64_t bits = slash == std::string::npos ? 32 : std::strtol(block.c_str() + slash + 1, nullptr, 10);
  in_addr mine{}, first{};
  if (inet_pton(AF_INET, address.c_str(), &mine) != 1 || bits < 0 || bits > 32 ||
      inet_pton(AF_INET, block.substr(0, slash).c_str(), &first) != 1)
    return false;
  return uint64_t{ntohl(mine.s_addr ^ first.s_addr)} >> (32 - bits) == 0;
}

// Returns nullopt for an unknown key. Only the name of a label is case-sensitive.
std::optional<std::string> attribute_of(const Json& node, const std::string& key) {
  const std::string lower = ascii_lower(key);
  const Json& spec = object_at(node, "Spec");
  const Json& description = object_at(node, "Description");
  const auto label = [&](const Json& owner) {
    return text_at(object_at(owner, "Labels"), key.substr(lower.find("labels.") + 7).c_str());
  };
  if (lower.starts_with("node.labels.")) return label(spec);
  if (lower.starts_with("engine.labels.")) return label(object_at(description, "Engine"));
  if (lower == "node.role") return text_at(spec, "Role");
  if (lower == "node.id") return text_at(node, "ID");
  if (lower == "node.ip") return text_at(object_at(node, "Status"), "Addr");
  if (lower == "node.hostname") return text_at(description, "Hostname");
  if (lower == "node.platform.os") return text_at(object_at(description, "Platform"), "OS");
  if (lower == "node.platform.arch") return text_at(object_at(description, "Platform"), "Architecture");
  return std::nullopt;
}

// Evaluates a constraint such as "node.labels.role == worker".
bool holds(const std::string& constraint, const Json& node) {
  const size_t differs = constraint.find("!=");
  const size_t sign = differs == std::string::npos ? constraint.find("==") : differs;
  if (sign == std::string::npos) return false;
  const std::string key(trim(std::string_view(constraint).substr(0, sign)));
  const std::string desired(trim(std::string_view(constraint).substr(sign + 2)));
  const std::optional<std::string> value = attribute_of(node, key);
  if (!value) return false;
  const bool matches =
      equal_ignoring_case(key, "node.ip") ? is_in_block(*value, desired) : equal_ignoring_case(*value, desired);
  return matches == (differs == std::string::npos);
}

const Json& placement_of(const Json& service) {
  return object_at(object_at(object_at(service, "Spec"), "TaskTemplate"), "Placement");
}

Resources resources_in(const Json& resources) {
  return {static_cast<int64_t>(number_at(resources, "NanoCPUs")),
          static_cast<int64_t>(number_at(resources, "MemoryBytes"))};
}

}  // namespace

bool satisfies(const Json& node, const Json& constraints) {
  return std::all_of(constraints.begin(), constraints.end(),
                     [&](const Json& each) { return each.is_string() && holds(each.get<std::string>(), node); });
}

bool allows(const Json& service, const Json& node) {
  return satisfies(node, list_at(placement_of(service), "Constraints"));
}

bool is_global(const Json& service) {
  const Json& mode = object_at(object_at(service, "Spec"), "Mode");
  return mode.contains("Global") || mode.contains("GlobalJob");
}

void force_update(nlohmann::json& spec) {
  spec["TaskTemplate"]["ForceUpdate"] = number_at(spec["TaskTemplate"], "ForceUpdate") + 1;
}

bool is_up(const nlohmann::json& node) {
  return text_at(object_at(node, "Status"), "State") == "ready";
}

std::set<std::string> ready_node_ids(const Json& nodes) {
  std::set<std::string> ids;
  for (const Json& node : nodes) {
    if (is_up(node)) ids.insert(text_at(node, "ID"));
  }
  return ids;
}

bool is_schedulable(const Json& node) {
  return text_at(object_at(node, "Spec"), "Availability") == "active" && is_up(node);
}

std::string task_state(const Json& task) {
  return text_at(object_at(task, "Status"), "State");
}

bool has_exited(const Json& task) {
  return task_state(task) == "failed" || task_state(task) == "complete";
}

bool should_run(const Json& task) {
  const std::string desired = text_at(task, "DesiredState");
  if (desired != "complete") return desired == "running" || desired == "ready";
  const std::string state = task_state(task);  // a job's task
  return state != "complete" && state != "failed" && state != "rejected" && state != "shutdown" && state != "orphaned";
}

bool may_still_run(const nlohmann::json& task) {
  constexpr std::array kEnds = {"complete", "failed", "rejected", "shutdown", "orphaned"};
  return std::ranges::count(kEnds, task_state(task)) == 0 && (should_run(task) || !text_at(task, "NodeID").empty());
}

Resources reserved_by(const Json& service) {
  const Json& resources = object_at(object_at(object_at(service, "Spec"), "TaskTemplate"), "Resources");
  return resources_in(object_at(resources, "Reservations"));
}

Resources size_of(const Json& node) {
  return resources_in(object_at(object_at(node, "Description"), "Resources"));
}

std::set<std::string> host_ports(const Json& service) {
  std::set<std::string> ports;
  for (const Json& port : list_at(object_at(object_at(service, "Spec"), "EndpointSpec"), "Ports")) {
    const uint64_t number = number_at(port, "PublishedPort");  // 0 lets Docker choose a free one
    if (text_at(port, "PublishMode") == "host" && number != 0)
      ports.insert(std::to_string(number) + "/" + text_at(port, "Protocol"));
  }
  return ports;
}

uint64_t max_tasks_per_node(const Json& service) {
  if (!host_ports(service).empty()) return 1;
  const uint64_t limit = number_at(placement_of(service), "MaxReplicas");
  return limit == 0 ? std::numeric_limits<uint64_t>::max() : limit;
}

}  // namespace terrace::node
