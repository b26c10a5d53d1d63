#include "node/apps/tasks/task_causes.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "docker/labels.h"
#include "node/apps/tasks/preparation.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kCauseTimeout = std::chrono::seconds(5);  // a node looks for exited tasks every two seconds

// Docker gives this code to the containers that it misses at its start, a moment before the agent's. So may a program.
constexpr uint64_t kMissingContainerCode = 255;
constexpr Duration kDockersLead = std::chrono::minutes(2);

// Before Docker 29.7, a worker drops the error of its pull, and reports only that it lacks the image.
std::string with_registry_error(const std::string& error, const std::string& said) {
  static const RE2 kRefusal("(?i)no basic auth|unauthorized|denied|authentication required");
  return fmt::format("{}. Asking its registry failed: {}{}", error, said,
                     RE2::PartialMatch(said, kRefusal) ? ". If the image is private, run \"terrace apps login\"" : "");
}

void add_what_its_node_sees(SwarmTask& task, const WorkerReport& report) {
  if (report.open_ports.contains(task.id)) task.open_ports = report.open_ports.at(task.id);
  task.is_ready = report.ready.contains(task.id);
  if (report.closed_ports.contains(task.id)) task.closed_port = report.closed_ports.at(task.id);
  if (report.first_checks.contains(task.id)) task.first_check = std::chrono::seconds(report.first_checks.at(task.id));
  if (report.enders && report.enders->contains(task.id)) task.ender = report.enders->at(task.id);
}

}  // namespace

bool has_ended_with_node(const Json& container, Duration booted) {
  const Json& state = object_at(container, "State");
  return number_at(state, "ExitCode") == kMissingContainerCode && aws::timestamp_at(state, "StartedAt") < booted &&
         aws::timestamp_at(state, "FinishedAt") >= booted - kDockersLead;
}

// Docker has no code for that. Its words are "dockerexec: unhealthy container", and exit_cause() may have replaced
// them.
bool is_ended_by_check(const SwarmTask& task) {
  return task.error.starts_with("unhealthy: ") || task.error.ends_with("unhealthy container");
}

void explain_tasks(DockerView& docker, const WorkerReports& reports, Duration now) {
  std::map<std::string, std::string> instances = instances_by_node(docker.nodes);
  std::map<std::string, std::string> registry_errors;  // by service
  for (const Service& service : docker.services)
    registry_errors[service.id] = label_text(service.labels, kRegistryErrorLabel);
  for (SwarmTask& task : docker.tasks) {
    const std::string& service = task.service_id;
    const std::string error = task.error;
    if (is_failed_pull(preparation_of(task)) && !registry_errors[service].empty())
      task.error = with_registry_error(error, registry_errors[service]);
    // Docker removes a task's container on its way down, and misses it afterwards. Its node has nothing to report.
    task.is_ended_by_reboot = task.state == TaskState::kFailed && error.starts_with("No such container");
    if (task.is_ended_by_reboot) task.error = kEndedWithNode;
    const auto report = reports.find(instances[task.node_id]);
    if (report == reports.end()) continue;
    add_what_its_node_sees(task, report->second);
    if (!task.has_exited()) continue;
    const auto exit = report->second.exits.find(task.id);
    if (exit == report->second.exits.end()) {
      const Duration age = now - task.status_time;
      if (std::chrono::abs(age) < kCauseTimeout) docker.awaiting_causes.insert(task.id);
    } else if (!exit->second.empty()) {
      task.error = exit->second;
      task.is_ended_by_reboot = exit->second == kEndedWithNode;
    }
  }
}

}  // namespace terrace::node
