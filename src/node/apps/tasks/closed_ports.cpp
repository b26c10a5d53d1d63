#include "node/apps/tasks/closed_ports.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/versions/start_checks.h"
#include "base/json_fields.h"
#include "compose/https_label.h"

namespace terrace::node {

std::string closed_port_cause(const std::vector<ListeningSocket>& listeners, const std::string& address, int port) {
  std::set<std::string> others;
  for (const ListeningSocket& each : listeners) {
    if (each.port == port && (each.address == kAllAddresses || each.address == address)) return {};
    const bool is_ipv6 = each.address.find(':') != std::string::npos;
    others.insert(fmt::format("{}:{}", is_ipv6 ? "[" + each.address + "]" : each.address, each.port));
  }
  const std::string cause = fmt::format("nothing listens on {}:{} for terrace.https", kAllAddresses, port);
  if (others.empty()) return cause;
  const bool is_on_host_name = std::ranges::any_of(
      listeners, [&](const ListeningSocket& each) { return each.port == port && !each.is_loopback(); });
  return fmt::format(
      "{}, only on {}. {}", cause, fmt::join(others, ", "),
      is_on_host_name ? compose::kListenEverywhere : "Correct the label's port, or the program's address");
}

std::set<int> reachable_ports(const std::vector<ListeningSocket>& listeners) {
  std::set<int> ports;
  for (const ListeningSocket& each : listeners) {
    if (!each.is_loopback() && ports.size() < kMaxReportedPorts) ports.insert(each.port);
  }
  return ports;
}

bool is_ready_container(const nlohmann::json& settings, const std::set<int>& open_ports) {
  const auto is_exposed = [&](int port) {
    return object_at(settings, "ExposedPorts").contains(fmt::format("{}/tcp", port));
  };
  return image_check_in(settings).exists || std::ranges::any_of(open_ports, is_exposed);
}

Duration first_check_delay(const nlohmann::json& settings) {
  const ImageCheck check = image_check_in(settings);
  if (!check.exists || number_at(object_at(settings, "Healthcheck"), "StartPeriod") > 0) return Duration{0};
  return check.interval_ms == 0 ? kUsualCheckTime : std::chrono::milliseconds(check.interval_ms);
}

ClosedPorts closed_ports_in(const DockerView& docker, const WorkerReports& reports) {
  std::map<std::string, std::string> by_task;
  for (const auto& [instance, report] : reports) by_task.insert(report.closed_ports.begin(), report.closed_ports.end());
  std::map<std::string, std::string> by_service;
  std::set<std::string> reachable;
  for (const SwarmTask& task : docker.tasks) {
    if (!task.is_running()) continue;
    if (const auto cause = by_task.find(task.id); cause != by_task.end()) {
      by_service[task.service_id] = cause->second;
    } else {
      reachable.insert(task.service_id);
    }
  }
  ClosedPorts closed;
  for (const Service& service : docker.services) {
    if (by_service.contains(service.id) && !reachable.contains(service.id))
      closed[service.app][service.name] = by_service[service.id];
  }
  return closed;
}

std::set<std::string> services_on_one_address(const DockerView& docker, const WorkerReports& reports) {
  std::set<std::string> tasks, ids, names;
  for (const auto& [instance, report] : reports) tasks.insert(report.one_address.begin(), report.one_address.end());
  for (const SwarmTask& task : docker.tasks) {
    if (task.is_running() && tasks.contains(task.id)) ids.insert(task.service_id);
  }
  for (const Service& service : docker.services) {
    if (ids.contains(service.id)) names.insert(service.full_name);
  }
  return names;
}

}  // namespace terrace::node
