#include "node/apps/deploy/image_pulls.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/try.h"
#include "compose/files.h"
#include "docker/labels.h"
#include "docker/placement.h"
#include "node/apps/deploy/cleanup.h"
#include "node/apps/runs/run_services.h"
#include "node/apps/tasks/preparation.h"
#include "node/apps/tasks/task_causes.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr const char* kPullLabel = "terrace.pull";                  // its rollout
constexpr const char* kPullForLabel = "terrace.pull-for";           // a service that needs the image
constexpr const char* kPullErrorLabel = "terrace.pull-error";       // of the pull that it replaces
constexpr const char* kStackImageLabel = "com.docker.stack.image";  // as in the file; the spec has Docker's spelling
// A small image needs no second pass. Other applications wait for this long.
constexpr Duration kQuickPullTime = std::chrono::seconds(3);
constexpr Duration kPullPollInterval = std::chrono::milliseconds(100);

std::string rollout_name(const std::string& app, const AppRecord& record) {
  return app + "/" + short_hash(record.request + " " + record.target.version);
}

// An application's own service may have any label.
bool is_pull(const Service& service) {
  return service.app.empty() && service.labels.contains(kPullLabel);
}

bool is_before_first_part(const AppRecord& record) {
  return record.phase == AppPhase::kDeploying && record.is_requested && record.deploy.empty() && !record.waits;
}

bool stops_before_new_tasks(const std::string& name, const AppService& service, const Scales& scales) {
  return !service.starts_first && !service.is_idle() && !service.is_job() &&
         (scales.contains(name) ? scales.at(name) : service.replicas) > 0;
}

// Returns the ids of the nodes on which the service runs with another image.
std::set<std::string> nodes_with_other_image(const Service& service, const std::string& image,
                                             const DockerView& docker) {
  const std::string& spelled = label_text(service.labels, kStackImageLabel) == image ? service.task.image : image;
  std::set<std::string> ids;
  for (const SwarmTask& task : docker.tasks) {
    if (task.service_id == service.id && task.is_running() && task.spec.image != spelled) ids.insert(task.node_id);
  }
  return ids;
}

Labels pull_labels(const std::string& app, const AppRecord& record, const AppVersion& version,
                   const std::string& name) {
  Labels labels = {{kPullLabel, rollout_name(app, record)}, {kPullForLabel, name}};
  if (version.registry_errors.contains(name)) labels[kRegistryErrorLabel] = version.registry_errors.at(name);
  return labels;
}

void add_pull(const Service& pull, const SwarmNode& node, const DockerView& docker, Duration now,
              PullProgress& progress) {
  const std::string service = label_text(pull.labels, kPullForLabel);
  std::string error = label_text(pull.labels, kPullErrorLabel);
  const auto task = std::ranges::find(docker.tasks, pull.id, &SwarmTask::service_id);
  if (task != docker.tasks.end()) {
    switch (preparation_of(*task)) {
      case Preparation::kDone:
        return;
      case Preparation::kRejected:
        progress.failure =
            fmt::format("{}: the node {} can't get its image: {}", service, node.display_name(), task->error);
        return;
      case Preparation::kStuck:
        error = task->error;
        if (now - pull.created >= kPullRetryInterval) progress.stuck[pull.id] = error;
        break;
      case Preparation::kUnknown:
        if (!task->should_run() || !task->may_still_run()) progress.lost.push_back(pull.id);
    }
  }
  if (progress.waiting.empty() || !error.empty()) progress.waiting = pull_text(node, service, error);
}

Task<Result<DockerView>> read_pulls(DockerEngine& engine, std::string rollout, std::vector<SwarmNode> nodes) {
  const std::map<std::string, std::vector<std::string>> filters = {{"label", {kPullLabel + ("=" + rollout)}}};
  std::string path = docker_path("/services", filters);
  const DockerEngine::Response services = co_await engine.get(path);
  if (!services.ok()) co_return Failure{services.error().message};
  path = docker_path("/tasks", filters);
  const DockerEngine::Response tasks = co_await engine.get(path);
  if (!tasks.ok()) co_return Failure{tasks.error().message};
  DockerView docker{parse_services(*services), parse_tasks(*tasks), std::move(nodes)};
  explain_tasks(docker, {}, {});
  co_return docker;
}

DeploymentError before_any_change(std::string why) {
  return {.why = std::move(why), .is_unplaced = true};
}

Task<Status<DeploymentError>> create_pull(DockerEngine& engine, Json spec, Logins logins) {
  constexpr int kBadRequest = 400;
  const Service pull = parse_service_spec(spec);
  const std::string path = "/services/create", auth = registry_auth(logins, pull.task.image);
  const DockerEngine::Response created = co_await engine.post(path, std::move(spec), auth);
  if (created.ok()) co_return Status<DeploymentError>();
  std::string why = fmt::format("{}: {}", label_text(pull.labels, kPullForLabel), created.error().message);
  co_return Failure{created.error().status == kBadRequest ? before_any_change(why) : retryable(why)};
}

// The new pull keeps the error, so that it is shown until the node has the image.
Task<Status<DeploymentError>> repeat_pull(DockerEngine& engine, Service pull, std::string error, Logins logins) {
  std::vector<std::string> ids = {pull.id};
  const Status<> removed = co_await remove_services(engine, std::move(ids));
  if (!removed.ok()) co_return Failure{retryable(removed.error().message)};
  pull.spec["Labels"][kPullErrorLabel] = std::move(error);
  co_return co_await create_pull(engine, std::move(pull.spec), std::move(logins));
}

}  // namespace

// The name has no underscore, so it is no application's.
Json pull_spec(const std::string& owner, const Labels& labels, const std::string& image, const SwarmNode& node) {
  return {{"Name", "terrace-pull-" + short_hash(fmt::format("{} {} {}", owner, image, node.id))},
          {"Labels", labels},
          {"TaskTemplate",
           {{"ContainerSpec", pull_container(image)},
            {"RestartPolicy", {{"Condition", "none"}}},
            {"Placement", {{"Constraints", Json::array({"node.id == " + node.id})}}}}},
          {"Mode", {{"Replicated", {{"Replicas", 1}}}}},
          {"EndpointSpec", {{"Mode", "dnsrr"}}}};
}

std::string pull_text(const SwarmNode& node, const std::string& service, const std::string& error) {
  return fmt::format("the node {} is pulling the image of {}{}", node.display_name(), service,
                     error.empty() ? "" : " again, after this error: " + error);
}

bool may_pull_first(const DesiredApp& desired, const AppRecord& record, const AppVersion& version) {
  // A request stored before 0.4.0 may not say what it asks for.
  const bool is_rollback = desired.change && desired.change->id == record.request ? desired.change->action == "rollback"
                                                                                  : version.has_run.value_or(false);
  const bool is_of_restore = desired.job == record.request;
  return is_before_first_part(record) && record.target.version != record.good.version && !is_rollback && !is_of_restore;
}

std::vector<Json> needed_pulls(const std::string& app, const AppRecord& record, const AppVersion& version,
                               const Composition& composition, const DockerView& docker) {
  const AppServices services = read_services(with_images(composition, version.images.value_or(PinnedImages())));
  std::vector<Json> specs;
  std::set<std::pair<std::string, std::string>> planned;  // images and nodes
  for (const Service& service : docker.services) {
    if (service.app != app || !services.contains(service.name)) continue;
    const AppService& next = services.at(service.name);
    if (record.stopped.contains(service.name) || !stops_before_new_tasks(service.name, next, record.target.scales))
      continue;
    const Labels labels = pull_labels(app, record, version, service.name);
    const std::set<std::string> ids = nodes_with_other_image(service, next.image, docker);
    for (const SwarmNode& node : docker.nodes) {
      if (ids.contains(node.id) && node.is_schedulable() && satisfies(node, next.constraints) &&
          planned.emplace(next.image, node.id).second)
        specs.push_back(pull_spec(rollout_name(app, record), labels, next.image, node));
    }
  }
  return specs;
}

std::optional<Json> inspecting_pull(const std::string& app, const AppRecord& record, const AppVersion& version,
                                    const std::string& name, const AppService& service, const DockerView& docker) {
  const auto running = std::ranges::find(docker.services, app + "_" + name, &Service::full_name);
  const auto rank = [&](const SwarmNode& node) {
    const bool has_task =
        running != docker.services.end() && std::ranges::any_of(docker.tasks, [&](const SwarmTask& task) {
          return task.service_id == running->id && task.node_id == node.id && task.is_running();
        });
    return std::tuple(node.is_schedulable(), satisfies(node, service.constraints), has_task, node.id);
  };
  const auto best = std::ranges::max_element(docker.nodes, {}, rank);
  if (best == docker.nodes.end() || !best->is_schedulable()) return std::nullopt;
  return pull_spec(rollout_name(app, record), pull_labels(app, record, version, name), service.image, *best);
}

PullProgress pull_progress(const std::string& app, const AppRecord& record, const DockerView& docker, Duration now) {
  PullProgress progress;
  if (!is_before_first_part(record)) return progress;
  const std::string rollout = rollout_name(app, record);
  for (const Service& pull : docker.services) {
    if (!is_pull(pull) || pull.labels.at(kPullLabel) != rollout) continue;
    for (const SwarmNode& node : docker.nodes) {
      if (node.is_schedulable() && allows(pull, node)) add_pull(pull, node, docker, now, progress);
    }
  }
  return progress;
}

Task<Result<DockerView, DeploymentError>> pull_images(Loop& loop, DockerEngine& engine, std::string app,
                                                      AppRecord record, std::vector<Json> specs, Logins logins,
                                                      std::vector<SwarmNode> nodes) {
  const std::string rollout = rollout_name(app, record);
  Result<DockerView> docker = co_await read_pulls(engine, rollout, nodes);
  if (!docker.ok()) co_return Failure{retryable(docker.error().message)};
  PullProgress progress = pull_progress(app, record, *docker, loop.clock().wall());
  for (const Service& pull : docker->services) {
    if (progress.stuck.contains(pull.id)) CO_TRY(co_await repeat_pull(engine, pull, progress.stuck[pull.id], logins));
  }
  for (const Json& spec : specs) {
    if (std::ranges::count(docker->services, parse_service_spec(spec).full_name, &Service::full_name) == 0)
      CO_TRY(co_await create_pull(engine, spec, logins));
  }
  const Duration deadline = loop.clock().monotonic() + kQuickPullTime;
  while (true) {
    docker = co_await read_pulls(engine, rollout, nodes);
    if (!docker.ok()) co_return Failure{retryable(docker.error().message)};
    progress = pull_progress(app, record, *docker, loop.clock().wall());
    if (!progress.needs_only_time() || loop.clock().monotonic() >= deadline) break;
    co_await loop.sleep(kPullPollInterval);
  }
  if (!progress.failure.empty()) co_return Failure{before_any_change(progress.failure)};
  if (progress.waiting.empty()) co_return std::move(*docker);
  const Status<> removed = co_await remove_services(engine, progress.lost);  // the next attempt creates them again
  co_return Failure{retryable(removed.ok() ? progress.waiting : removed.error().message)};
}

std::vector<std::string> unwanted_pulls(const AppRecords& records, const DockerView& docker) {
  std::set<std::string> wanted;
  for (const auto& [app, record] : records) {
    if (is_before_first_part(record)) wanted.insert(rollout_name(app, record));
  }
  std::vector<std::string> ids;
  for (const Service& service : docker.services) {
    if (is_pull(service) && !wanted.contains(service.labels.at(kPullLabel))) ids.push_back(service.id);
  }
  return ids;
}

}  // namespace terrace::node
