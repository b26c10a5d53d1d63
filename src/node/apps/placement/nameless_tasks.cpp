#include "node/apps/placement/nameless_tasks.h"

#include <fmt/format.h>

#include "base/try.h"
#include "node/apps/tasks/service_update.h"

namespace terrace::node {

std::set<std::string> services_without_names(const DockerView& docker, const WorkerReports& reports) {
  std::set<std::string> tasks, ids, names;
  for (const auto& [instance, report] : reports)
    tasks.insert(report.overlay.nameless.begin(), report.overlay.nameless.end());
  for (const SwarmTask& task : docker.tasks) {
    if (task.is_running() && tasks.contains(task.id)) ids.insert(task.service_id);
  }
  for (const Service& service : docker.services) {
    if (ids.contains(service.id)) names.insert(service.full_name);
  }
  return names;
}

Task<Status<>> replace_nameless_tasks(DockerEngine& docker, const ObservedState& observed, HistoryKeeper& history,
                                      Duration now, Log& log) {
  constexpr Duration kLastUpdateAge = std::chrono::seconds(10);  // Docker may not have begun it before that
  const std::set<std::string> names = services_without_names(observed.docker(), observed.reports());
  if (names.empty()) co_return Status<>();
  const std::vector<const Service*> services = observed.updatable_services();
  for (const Service* service : services) {
    if (!names.contains(service->full_name) || now - service->updated < kLastUpdateAge) continue;
    nlohmann::json spec = service->spec;
    force_update(spec);
    CO_TRY(co_await update_service(docker, *service, std::move(spec)));
    const char* what = " gets new tasks, because Docker's DNS lacks one after a restart";
    log.write(LogLevel::kInfo, service->full_name + what);
    history.note_move(service->app, service->name + what);
  }
  co_return Status<>();
}

void warn_of_nameless_tasks(const ObservedState& observed, AppsReport& report) {
  const std::set<std::string> names = services_without_names(observed.docker(), observed.reports());
  for (AppReport& app : report.applications) {
    for (ServiceView& service : app.services) {
      if (!names.contains(app.name + "_" + service.name)) continue;
      service.warnings[warning_code::kUnreachable] = fmt::format(
          "Docker's DNS lacks a task of {} since a restart of Docker. A new task gets its name.", service.name);
      service.commands[warning_code::kUnreachable] = fmt::format("terrace apps restart {} {}", app.name, service.name);
    }
  }
}

}  // namespace terrace::node
