#include "node/apps/tasks/start_watch.h"

#include <algorithm>
#include <set>
#include <string>

#include <fmt/format.h>

#include "app/public_hosts.h"
#include "base/age.h"
#include "base/text.h"
#include "compose/syntax.h"
#include "docker/labels.h"
#include "node/apps/tasks/endings.h"

namespace terrace::node {

namespace {

constexpr Duration kTimeWithoutCheck = std::chrono::seconds(20);
constexpr Duration kMarginAfterCrash = std::chrono::seconds(5);
constexpr Duration kLongestWatch = std::chrono::minutes(2);

std::set<int> exposed_ports(const Service& service) {
  std::set<int> ports;
  for (const ServicePort& port : service.ports) {
    if (port.protocol == "tcp") ports.insert(static_cast<int>(port.target));
  }
  for (const compose::PublicHost& host : hosts_in(service.labels)) ports.insert(host.port);
  for (const std::string& port : split(label_text(service.labels, kExposeLabel), ' '))
    ports.insert(static_cast<int>(compose::parse_integer(port).value_or(0)));
  return ports;
}

// A task that follows a crash must outlive the task that crashed.
Duration time_after_crash(const Slot& slot) {
  const size_t next = slot.newer.size() + 1;
  if (next >= slot.all.size()) return Duration{0};
  const SwarmTask& before = *slot.all[next];
  const bool has_crashed = before.state == TaskState::kFailed && before.exit_code != 0 && !has_not_run(before) &&
                           !before.is_ended_by_reboot && before.spec.image == slot.task->spec.image &&
                           before.spec.arguments == slot.task->spec.arguments &&
                           before.spec.environment == slot.task->spec.environment;
  return has_crashed ? std::min(before.status_time - before.created + kMarginAfterCrash, kLongestWatch) : Duration{0};
}

}  // namespace

std::string awaited_by_start(const TaskList& tasks, Duration now) {
  constexpr Duration kQuickStart = std::chrono::seconds(5), kLongInterval = std::chrono::minutes(1);
  constexpr Duration kPortReportTime = std::chrono::seconds(20);
  for (const SwarmTask* task : tasks) {
    const Duration age = now - task->status_time;
    if (!task->should_run() || task->state != TaskState::kStarting || age < kQuickStart) continue;
    if (!task->closed_port.empty() && task->spec.has_probe) return task->closed_port;
    if (age >= kPortReportTime && task->spec.has_probe)
      return fmt::format("its public port is not open on all addresses of IPv4. {}", compose::kListenEverywhere);
    if (age < task->first_check)
      return fmt::format("its first health check is due {} after its start{}", elapsed_text(task->first_check),
                         task->first_check < kLongInterval ? "" : ". To shorten that, set healthcheck.start_period");
  }
  return {};
}

Duration watched_until(const Service& service, const std::vector<Slot>& slots) {
  Duration until{0};
  if (service.update.monitor != Duration{0} || service.is_job()) return until;
  const std::set<int> ports = exposed_ports(service);
  for (const Slot& slot : slots) {
    const SwarmTask& task = *slot.task;
    if (!task.is_running()) continue;
    const bool is_ready = service.task.has_health_check || task.is_ready ||
                          std::ranges::any_of(task.open_ports, [&](int port) { return ports.contains(port); });
    until = std::max(until,
                     task.status_time + std::max(is_ready ? Duration{0} : kTimeWithoutCheck, time_after_crash(slot)));
  }
  return until;
}

}  // namespace terrace::node
