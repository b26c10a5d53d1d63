#include "node/apps/deploy/stuck_pulls.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/json_fields.h"
#include "base/try.h"
#include "docker/labels.h"
#include "node/apps/deploy/cleanup.h"
#include "node/apps/deploy/image_pulls.h"
#include "node/apps/tasks/preparation.h"

namespace terrace::node {

namespace {

constexpr const char* kStuckPullLabel = "terrace.pull-again";  // its application

struct StuckTask {
  std::string app;
  const Service* service;
  const SwarmTask* task;
  const SwarmNode* node;
};

// Returns the application of a deployed service or of a run. A job on data repeats its own runs.
std::string app_that_waits(const Service& service) {
  if (!service.app.empty()) return service.labels.contains(kDeployLabel) ? service.app : "";
  if (!service.labels.contains(kRunLabel) || service.labels.contains(kDataRunLabel)) return {};
  return service.full_name.substr(0, service.full_name.rfind("_run_"));
}

std::vector<StuckTask> stuck_tasks(const DockerView& docker) {
  std::vector<StuckTask> stuck;
  for (const SwarmTask& task : docker.tasks) {
    if (preparation_of(task) != Preparation::kStuck) continue;
    const auto service = std::ranges::find(docker.services, task.service_id, &Service::id);
    const auto node = std::ranges::find(docker.nodes, task.node_id, &SwarmNode::id);
    if (service == docker.services.end() || node == docker.nodes.end()) continue;
    if (std::string app = app_that_waits(*service); !app.empty())
      stuck.push_back({std::move(app), &*service, &task, &*node});
  }
  return stuck;
}

// One that has succeeded stays. If the task is still stuck, it lacks something else.
bool needs_another_pull(const Service& pull, const DockerView& docker) {
  const auto task = std::ranges::find(docker.tasks, pull.id, &SwarmTask::service_id);
  if (task == docker.tasks.end()) return false;
  const Preparation preparation = preparation_of(*task);
  return is_failed_pull(preparation) || (preparation == Preparation::kUnknown && !task->should_run());
}

}  // namespace

StuckPullStep next_stuck_pull_step(const DockerView& docker, Duration now) {
  std::map<std::string, StuckPullStep::Pull> missing;  // by name
  for (const StuckTask& each : stuck_tasks(docker)) {
    const Labels labels = {{kStuckPullLabel, each.app}};
    const nlohmann::json spec = pull_spec(each.app, labels, each.task->spec.image, *each.node);
    missing[text_at(spec, "Name")] = {each.app, spec};
  }
  StuckPullStep step;
  for (const Service& pull : docker.services) {
    if (!pull.app.empty() || !pull.labels.contains(kStuckPullLabel)) continue;
    const bool is_due = now - pull.created >= kPullRetryInterval && needs_another_pull(pull, docker);
    if (is_due || !missing.contains(pull.full_name)) {
      step.remove.push_back(pull.id);
    } else {
      missing.erase(pull.full_name);
    }
  }
  for (auto& [name, pull] : missing) step.create.push_back(std::move(pull));
  return step;
}

Task<Status<>> repeat_stuck_pulls(DockerEngine& engine, LoginUpdater& logins, StuckPullStep step) {
  CO_TRY(co_await remove_services(engine, step.remove));
  Status<> done;
  for (const StuckPullStep::Pull& pull : step.create) {
    Service service = parse_service_spec(pull.spec);
    service.app = pull.app;
    const Result<std::string> auth = co_await logins.auth_for(std::move(service));
    if (!auth.ok()) {
      done = Failure{auth.error()};
      continue;
    }
    const DockerEngine::Response created = co_await engine.post("/services/create", pull.spec, *auth);
    if (!created.ok()) done = Failure{created.error().message};
  }
  co_return done;
}

void explain_stuck_runs(const DockerView& docker, AppsReport& report) {
  for (const StuckTask& each : stuck_tasks(docker)) {
    const auto app = std::ranges::find(report.applications, each.app, &AppReport::name);
    if (app == report.applications.end() || !app->runs) continue;
    const auto run = std::ranges::find(*app->runs, each.service->full_name, &Run::name);
    if (run != app->runs->end() && run->is_active()) run->why = pull_text(*each.node, run->service, each.task->error);
  }
}

}  // namespace terrace::node
