#include "node/apps/placement.h"

#include <algorithm>

#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

// Evaluates a constraint such as "node.labels.role == worker".
bool holds(const std::string& constraint, const Json& node) {
  const size_t differs = constraint.find("!=");
  const size_t sign = differs == std::string::npos ? constraint.find("==") : differs;
  if (sign == std::string::npos) return false;
  const std::string key(trim(std::string_view(constraint).substr(0, sign)));
  const std::string desired(trim(std::string_view(constraint).substr(sign + 2)));
  const Json& spec = object_at(node, "Spec");
  constexpr std::string_view kLabels = "node.labels.";
  std::string value;
  if (key.starts_with(kLabels)) {
    value = text_at(object_at(spec, "Labels"), key.substr(kLabels.size()).c_str());
  } else if (key == "node.role") {
    value = text_at(spec, "Role");
  } else if (key == "node.id") {
    value = text_at(node, "ID");
  } else if (key == "node.hostname") {
    value = text_at(object_at(node, "Description"), "Hostname");
  } else {
    return false;
  }
  return equal_ignoring_case(value, desired) == (differs == std::string::npos);
}

Resources resources_in(const Json& resources) {
  return {static_cast<int64_t>(number_at(resources, "NanoCPUs")),
          static_cast<int64_t>(number_at(resources, "MemoryBytes"))};
}

}  // namespace

bool allows(const Json& service, const Json& node) {
  const Json& placement = object_at(object_at(object_at(service, "Spec"), "TaskTemplate"), "Placement");
  const Json& constraints = list_at(placement, "Constraints");
  return std::all_of(constraints.begin(), constraints.end(),
                     [&](const Json& each) { return each.is_string() && holds(each.get<std::string>(), node); });
}

bool is_schedulable(const Json& node) {
  return text_at(object_at(node, "Spec"), "Availability") == "active" &&
         text_at(object_at(node, "Status"), "State") == "ready";
}

bool should_run(const Json& task) {
  const std::string desired = text_at(task, "DesiredState");
  return desired == "running" || desired == "ready";
}

Resources reserved_by(const Json& service) {
  const Json& resources = object_at(object_at(object_at(service, "Spec"), "TaskTemplate"), "Resources");
  return resources_in(object_at(resources, "Reservations"));
}

Resources size_of(const Json& node) {
  return resources_in(object_at(object_at(node, "Description"), "Resources"));
}

bool has_host_ports(const Json& service) {
  const Json& ports = list_at(object_at(object_at(service, "Spec"), "EndpointSpec"), "Ports");
  return std::any_of(ports.begin(), ports.end(),
                     [](const Json& port) { return text_at(port, "PublishMode") == "host"; });
}

}  // namespace terrace::node
