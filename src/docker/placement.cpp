#include "docker/placement.h"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>

#include "base/address_block.h"
#include "base/text.h"

namespace terrace::inline docker {

namespace {

// Returns nullopt for an unknown key. Only the name of a label is case-sensitive.
std::optional<std::string> attribute_of(const SwarmNode& node, const std::string& key) {
  const std::string lower = ascii_lower(key);
  const auto label = [&](const Labels& labels) { return label_text(labels, key.substr(lower.find("labels.") + 7)); };
  if (lower.starts_with("node.labels.")) return label(node.labels);
  if (lower.starts_with("engine.labels.")) return label(node.engine_labels);
  if (lower == "node.role") return node.is_promoted ? "manager" : "worker";
  if (lower == "node.id") return node.id;
  if (lower == "node.ip") return node.address;
  if (lower == "node.hostname") return node.hostname;
  if (lower == "node.platform.os") return node.os;
  if (lower == "node.platform.arch") return node.architecture;
  return std::nullopt;
}

// Evaluates a constraint such as "node.labels.role == worker".
bool holds(const std::string& constraint, const SwarmNode& node) {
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

}  // namespace

bool satisfies(const SwarmNode& node, const std::vector<std::string>& constraints) {
  return std::ranges::all_of(constraints, [&](const std::string& each) { return holds(each, node); });
}

bool allows(const Service& service, const SwarmNode& node) {
  return satisfies(node, service.task.constraints);
}

std::set<std::string> host_ports(const Service& service) {
  std::set<std::string> ports;
  for (const ServicePort& port : service.ports) {
    if (port.is_host_mode && port.published != 0) ports.insert(std::to_string(port.published) + "/" + port.protocol);
  }
  return ports;
}

uint64_t max_tasks_per_node(const Service& service) {
  if (!host_ports(service).empty()) return 1;
  const uint64_t limit = service.task.max_replicas;
  return limit == 0 ? std::numeric_limits<uint64_t>::max() : limit;
}

}  // namespace terrace::inline docker
