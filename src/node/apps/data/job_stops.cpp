#include "node/apps/data/job_stops.h"

#include <algorithm>

#include "app/volumes/users.h"
#include "docker/labels.h"
#include "node/apps/data/data_jobs.h"
#include "node/apps/data/restore_deploys.h"
#include "node/apps/data/step_rules.h"
#include "node/apps/deploy/half_restored.h"
#include "node/apps/volumes/holds.h"

namespace terrace::node {

namespace {

void let_go(DataJob& job) {
  job.stopped.clear();
  job.is_half_restored = false;
}

}  // namespace

void follow_stops(const DataView& view, DataBook& book, DataJob& job) {
  const DataStep& step = job.step();
  if (step.kind == DataStep::kStart) job.stopped.clear();
  if (step.kind == DataStep::kRedeploy) {
    job.holds = false;
    for (DataJob& each : book.jobs) {
      if (each.request.app == job.request.app) let_go(each);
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

bool are_tasks_stopped(const DataView& view, const DataJob& job, const char* label) {
  std::set<std::string> ids;
  for (const Service* service : view.services_of(job.request.app)) {
    if (!job.stopped.contains(service->name) || (label != nullptr && !service->labels.contains(label))) continue;
    if (service->replicas > 0) return false;
    ids.insert(service->id);
  }
  if (ids.empty()) return true;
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

Duration time_to_stop(const DataView& view, const DataJob& job) {
  Duration sum{0};
  for (const Service* service : view.services_of(job.request.app)) {
    if (job.stopped.contains(service->name)) sum += service->task.stop_grace;
  }
  return sum;
}

bool is_half_restored(const DataBook& book, const std::string& app) {
  return std::ranges::any_of(book.jobs,
                             [&](const DataJob& job) { return job.is_half_restored && job.request.app == app; });
}

Status<> check_not_half_restored(const DataBook& book, const DataJob& job, const std::vector<DataStep>& next) {
  if (!is_half_restored(book, job.request.app)) return {};
  if (job.request.kind == DataJobKind::kBackup)  // it would be the next restore's default
    return Failure{std::string("a restore has failed with the data half replaced. Undo or repeat that first")};
  const auto replaces = [](const DataStep& step) { return rules_of(step).writes == StepRules::kData; };
  if (job.request.kind == DataJobKind::kRestore && job.step().kind == DataStep::kHold &&
      std::ranges::none_of(next, replaces))
    return Failure{
        std::string("it would replace nothing, and start the tasks on half-replaced data. Choose another backup")};
  return {};
}

void end_stops(const DataView& view, const AllChanges& desired, DataBook& book) {
  for (DataJob& job : book.jobs) {
    const std::string& app = job.request.app;
    if (!job.is_half_restored || !desired.contains(app)) continue;
    const DesiredApp& accepted = desired.at(app).accepted;
    if (is_deployed_since(accepted, job.since) && view.request_of(app) == accepted.request) let_go(job);
  }
}

AppStops stops_of(const DataBook& book, const AllChanges& desired) {
  AppStops stops;
  for (const DataJob& job : book.jobs) {
    const std::string& app = job.request.app;
    const DesiredApp* accepted = desired.contains(app) ? &desired.at(app).accepted : nullptr;
    if (holds_app(job, accepted)) stops[app].is_held = true;
    if (job.is_half_restored && (accepted == nullptr || !is_deployed_since(*accepted, job.since)))
      stops[app].half_restored_since = job.since;
  }
  return stops;
}

std::optional<nlohmann::json> spec_for_job(const DataView& view, const DataBook& book, const Service& service) {
  const DataJob* job = active_job(book, service.app);
  if (job != nullptr && job->stopped.contains(service.name)) {
    const bool is_due = service.labels.contains(kFinishesLabel) || are_tasks_stopped(view, *job, kFinishesLabel);
    if (service.replicas == 0 || !is_due) return std::nullopt;
    nlohmann::json spec = service.spec;
    spec["Labels"][kStoppedLabel] = std::to_string(wanted_replicas(service));
    spec["Labels"].erase(kMovingLabel);
    spec["Mode"]["Replicated"]["Replicas"] = 0;
    return spec;
  }
  if (!service.labels.contains(kStoppedLabel)) return std::nullopt;
  // A deploy starts it after its migrations.
  const bool is_deployed = (job != nullptr && job->step().kind == DataStep::kRedeploy) || !view.is_settled(service.app);
  if (is_deployed || is_half_restored(book, service.app)) return std::nullopt;
  nlohmann::json spec = held_spec(view.docker, view.ledger, service).value_or(service.spec);
  spec["Labels"].erase(kStoppedLabel);
  spec["Mode"]["Replicated"]["Replicas"] = wanted_replicas(service);
  return spec;
}

}  // namespace terrace::node
