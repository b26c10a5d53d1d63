#include "node/apps/data/job_stops.h"

#include <algorithm>

#include "app/volumes/users.h"
#include "docker/labels.h"
#include "node/apps/data/data_jobs.h"
#include "node/apps/volumes/holds.h"

namespace terrace::node {

void follow_stops(const DataView& view, DataBook& book, DataJob& job) {
  const DataStep& step = job.step();
  if (step.kind == DataStep::kStart) job.stopped.clear();
  if (step.kind == DataStep::kRedeploy) {
    job.holds = false;
    for (DataJob& each : book.jobs) {
      if (each.request.app == job.request.app) each.stopped.clear();
    }
  }
  if (step.kind != DataStep::kStop) return;
  const std::string& app = job.request.app;
  for (const Service* service : step.volumes.empty() ? view.services_of(app) : view.users_of(app, step.volumes)) {
    if (!service->is_replicated()) continue;
    job.stopped.insert(service->name);
    const auto runs = [&](const SwarmTask& task) {
      return task.service_id == service->id && task.state == TaskState::kRunning;
    };
    if (std::ranges::any_of(view.docker.tasks, runs)) job.awaited.insert(service->name);
  }
}

bool are_tasks_stopped(const DataView& view, const DataJob& job) {
  if (job.stopped.empty()) return true;
  std::set<std::string> ids;
  for (const Service* service : view.services_of(job.request.app)) {
    if (!job.stopped.contains(service->name)) continue;
    if (service->replicas > 0) return false;
    ids.insert(service->id);
  }
  // A node that is down reports no end. No run begins there until it is back, and has reported.
  std::set<std::string> silent;
  for (const SwarmNode& node : view.docker.nodes) {
    if (node.is_down()) silent.insert(node.id);
  }
  const std::map<std::string, std::string> known = instances_by_node(view.docker.nodes);
  return std::ranges::none_of(view.docker.tasks, [&](const SwarmTask& task) {
    const std::string& node = task.node_id;
    return ids.contains(task.service_id) && task.may_still_run() && known.contains(node) && !silent.contains(node);
  });
}

std::set<std::string> still_stopped(const DataView& view, const DataJob& job) {
  std::set<std::string> names;
  for (const Service* service : view.services_of(job.request.app)) {
    if (service->labels.contains(kStoppedLabel) && job.stopped.contains(service->name)) names.insert(service->name);
  }
  return names;
}

bool has_left_stopped(const DataJob& job) {
  return !job.is_active() && !job.stopped.empty();
}

std::set<std::string> left_stopped_apps(const DataBook& book) {
  std::set<std::string> apps;
  for (const DataJob& job : book.jobs) {
    if (has_left_stopped(job)) apps.insert(job.request.app);
  }
  return apps;
}

std::optional<nlohmann::json> spec_for_job(const DataView& view, const DataBook& book, const Service& service) {
  const DataJob* job = active_job(book, service.app);
  if (job != nullptr && job->stopped.contains(service.name)) {
    if (service.replicas == 0) return std::nullopt;
    nlohmann::json spec = service.spec;
    spec["Labels"][kStoppedLabel] = std::to_string(wanted_replicas(service));
    spec["Labels"].erase(kMovingLabel);
    spec["Mode"]["Replicated"]["Replicas"] = 0;
    return spec;
  }
  if (!service.labels.contains(kStoppedLabel)) return std::nullopt;
  // A deploy starts it after its migrations.
  if ((job != nullptr && job->step().kind == DataStep::kRedeploy) || left_stopped_apps(book).contains(service.app))
    return std::nullopt;
  nlohmann::json spec = held_spec(view.docker, view.ledger, service).value_or(service.spec);
  spec["Labels"].erase(kStoppedLabel);
  spec["Mode"]["Replicated"]["Replicas"] = wanted_replicas(service);
  return spec;
}

}  // namespace terrace::node
