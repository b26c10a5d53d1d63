// The part of AppDeployment that gives a version the mounts of app/volumes/image_volumes.h.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/admission/image_fit.h"
#include "app/volumes/image_volumes.h"
#include "app/volumes/replicas.h"
#include "base/age.h"
#include "base/try.h"
#include "compose/image_settings.h"
#include "compose/official_images.h"
#include "node/apps/deploy/deployment.h"
#include "node/apps/deploy/first_start_time.h"
#include "node/apps/deploy/image_pulls.h"
#include "node/apps/deploy/start_check_choice.h"
#include "node/apps/deploy/volume_paths.h"
#include "records/apps/app_changes.h"

namespace terrace::node {

namespace {

uint64_t replicas_under(const Scales& scales, const std::string& name, const AppService& service) {
  return scales.contains(name) ? scales.at(name) : service.replicas;
}

// It also does while it is stopped: a scale to one replica can't look at its image.
bool has_one_replica(const Scales& scales, const std::string& name, const AppService& service) {
  const uint64_t replicas = replicas_under(scales, name, service);
  return !service.is_global() && (replicas == 1 || (replicas == 0 && service.replicas <= 1));
}

// A scale, a restart or a new secret is one only if it completes a deploy.
bool is_deploy_of_files(const DesiredApp& desired, const AppRecord& record, const std::vector<ServiceView>& services) {
  if (record.phase != AppPhase::kDeploying || !record.is_requested || !desired.migrates ||
      desired.job == record.request)
    return false;
  return change_of(desired).action == "deploy" || (desired.joined && desired.joined->request == desired.request) ||
         std::ranges::count(services, record.target.version, &ServiceView::version) == 0;
}

const Service* service_in_docker(const DockerView& docker, const std::string& app, const std::string& name) {
  const auto found = std::ranges::find(docker.services, app + "_" + name, &Service::full_name);
  return found == docker.services.end() ? nullptr : &*found;
}

// A service that was removed has no version to inherit from, but the ledger knows its volumes.
void add_paths_of_ledger(const std::string& app, const std::string& name, const AppService& service,
                         const VolumeLedger& ledger, KeptPaths& paths) {
  for (const VolumeCopy& copy : ledger.copies) {
    for (const std::string& place : copy.paths) {
      const std::string path = place.substr(place.find(':') + 1);
      if (copy.name == app + "_" + kept_volume_key(name, path) && is_left_to_keep(service, path))
        paths[name].insert(path);
    }
  }
}

std::string disposable_edit(const std::string& name, const AppService& service, std::set<std::string> paths) {
  const std::string stated = label_text(service.labels, compose::kDisposablePathsLabel);
  paths.merge(compose::parse_disposable_paths(stated).value_or(std::set<std::string>()));
  return fmt::format("give {} the label {}: \"{}\" under deploy", name, compose::kDisposablePathsLabel,
                     fmt::join(paths, ","));
}

std::string why_filled(const std::string& name, const AppService& service, const std::set<std::string>& paths) {
  return fmt::format(
      "the image of {0} has files in its VOLUME {1}. A volume would keep them, and hide those of later images. If they "
      "are data, add volumes: [{1}] to {0}. If each task is to start with the image's files, such as its code, {2}.",
      name, fmt::join(paths, ", "), disposable_edit(name, service, paths));
}

std::string why_lost(const std::string& name, const AppService& service, const std::set<std::string>& paths) {
  return fmt::format(
      "{} has files in {}, a VOLUME of its image, and its next task would start without them. If they don't matter, "
      "{}.",
      name, fmt::join(paths, ", "), disposable_edit(name, service, paths));
}

}  // namespace

Task<Result<VolumePaths>> AppDeployment::paths_of_tasks(std::string app, std::string name) {
  const DockerView& docker = parts_.observed.docker();
  const Service* service = service_in_docker(docker, app, name);
  std::vector<std::pair<SwarmNode, std::string>> containers;
  for (const SwarmTask& task : docker.tasks) {
    const auto node = std::ranges::find(docker.nodes, task.node_id, &SwarmNode::id);
    const bool may_write = task.should_run() && !task.has_exited() && !task.container_id.empty();
    if (service != nullptr && task.service_id == service->id && may_write && node != docker.nodes.end() &&
        node->is_up())
      containers.emplace_back(*node, task.container_id);
  }
  VolumePaths all;
  for (const auto& [node, container] : containers) {
    const Result<std::optional<ContainerVolumes>> paths = co_await ask_volume_paths(parts_.network, node, container);
    if (!paths.ok()) co_return Failure{fmt::format("the files of {} are unknown: {}", name, paths.error().message)};
    for (const auto& [path, has_files] : paths->value_or(ContainerVolumes()).paths) all[path] |= has_files;
    if (*paths) continue;
    for (const std::string& path : image_volumes_of(parts_.observed.reports(), app + "_" + name)) all[path] = true;
  }
  co_return all;
}

// Docker creates a pull's container, and copies the image's files into its volumes.
Task<Result<std::map<std::string, VolumePaths>, DeploymentError>> AppDeployment::inspect_images(
    std::string app, Loaded& loaded, AppRecord& record, std::set<std::string> unchecked) {
  AppVersion& version = loaded.stored.version;
  Composition pinned = with_images(loaded.composition, version.images.value_or(PinnedImages()));
  const DockerView docker = parts_.observed.docker();
  avoid_unfit_nodes(pinned, version.architectures.value_or(ImageArchitectures()), docker.nodes);
  std::map<std::string, VolumePaths> known = version.image_volumes;
  std::map<std::string, std::string> users;  // a service of each unknown image
  std::vector<nlohmann::json> specs;
  const AppServices services = read_services(pinned);
  for (const auto& [name, service] : services) {
    const bool lacks_paths = has_one_replica(record.target.scales, name, service) && !known.contains(service.image);
    if ((!lacks_paths && !unchecked.contains(name)) || !users.emplace(service.image, name).second) continue;
    std::optional<nlohmann::json> spec = inspecting_pull(app, record, version, name, service, docker);
    if (!spec) co_return Failure{retryable(fmt::format("no node is ready for the image of {}", name))};
    specs.push_back(std::move(*spec));
  }
  if (specs.empty()) co_return known;
  Loop& loop = parts_.client.loop();
  const Result<DockerView, DeploymentError> pulls =
      co_await pull_images(loop, parts_.docker, app, record, specs, loaded.logins, docker.nodes);
  if (!pulls.ok()) co_return Failure{pulls.error()};
  record.since = whole_seconds(loop.clock().wall());
  for (const nlohmann::json& spec : specs) {
    const Service wanted = parse_service_spec(spec);
    const std::string& name = users.at(wanted.task.image);
    const auto pull = std::ranges::find(pulls->services, wanted.full_name, &Service::full_name);
    const auto task =
        std::ranges::find(pulls->tasks, pull == pulls->services.end() ? "" : pull->id, &SwarmTask::service_id);
    const auto node = std::ranges::find(docker.nodes, task == pulls->tasks.end() ? "" : task->node_id, &SwarmNode::id);
    if (node == docker.nodes.end()) co_return Failure{retryable("no node has pulled the image of " + name)};
    const Result<std::optional<ContainerVolumes>> paths =
        co_await ask_volume_paths(parts_.network, *node, task->container_id);
    if (!paths.ok())
      co_return Failure{retryable(fmt::format("the VOLUMEs of {} are unknown: {}", name, paths.error().message))};
    if (!*paths) continue;
    known[wanted.task.image] = (*paths)->paths;
    for (const std::string& each : unchecked) {
      if (services.at(each).image == wanted.task.image && (*paths)->check)
        version.start_checks[each] = *(*paths)->check;
    }
  }
  co_return known;
}

Task<Status<DeploymentError>> AppDeployment::add_paths_of_deploy(std::string app, Loaded& loaded, DesiredApp desired,
                                                                 AppRecord& record,
                                                                 std::map<std::string, VolumePaths> images,
                                                                 KeptPaths& paths) {
  AppVersion& version = loaded.stored.version;
  const AppServices services = read_services(with_images(loaded.composition, version.images.value_or(PinnedImages())));
  const std::set<std::string> consented = placement_request(app, loaded.composition, desired, record).empty_volumes;
  std::vector<std::string> filled_reasons, lost_reasons;
  std::set<std::string> missing;
  version.image_volumes.clear();
  for (const auto& [name, service] : services) {
    const bool is_known = images.contains(service.image),
               is_single = has_one_replica(record.target.scales, name, service);
    if (is_known && service.image.find('@') != std::string::npos)
      version.image_volumes[service.image] = images.at(service.image);
    std::set<std::string>& kept = paths[name];
    std::set<std::string> filled, lost;
    for (const auto& [path, has_files] : is_known&& is_single ? images.at(service.image) : VolumePaths()) {
      if (is_left_to_keep(service, path)) kept.insert(path);
      if (has_files && kept.contains(path)) filled.insert(path);
    }
    if (!filled.empty()) filled_reasons.push_back(why_filled(name, service, filled));
    const Service* running = service_in_docker(parts_.observed.docker(), app, name);
    const auto is_new = [&](const std::string& path) {
      return std::ranges::count(running->task.mounts, app + "_" + kept_volume_key(name, path), &Mount::source) == 0;
    };
    const auto is_left = [&](const std::string& path) { return is_left_to_keep(service, path); };
    if (!is_single || running == nullptr ||
        (std::ranges::none_of(kept, is_new) &&
         std::ranges::none_of(image_volumes_of(parts_.observed.reports(), running->full_name), is_left)))
      continue;
    const Result<VolumePaths> written = co_await paths_of_tasks(app, name);
    if (!written.ok()) co_return Failure{retryable(written.error().message)};
    for (const auto& [path, has_files] : *written) {
      if (has_files && is_left_to_keep(service, path)) kept.insert(path);  // also if the next image lacks the VOLUME
      const std::string volume = app + "_" + kept_volume_key(name, path);
      if (!has_files || !kept.contains(path) || consented.contains(volume)) continue;
      lost.insert(path);
      missing.insert(volume);
    }
    if (!lost.empty()) lost_reasons.push_back(why_lost(name, service, lost));
  }
  if (!filled_reasons.empty())
    co_return Failure{
        DeploymentError{.why = fmt::format("{}", fmt::join(filled_reasons, " Also, ")), .is_unplaced = true}};
  if (missing.empty()) co_return Status<DeploymentError>();
  missing.insert(consented.begin(), consented.end());  // none was created
  const std::string why = fmt::format(
      "{} To keep them, first copy them out with \"terrace apps exec\". Then run \"{}\", which deploys this version "
      "without them, and copy them in with \"terrace apps copy FOLDER {}:VOLUME\".",
      fmt::join(lost_reasons, " "), create_command(app, missing), app);
  co_return Failure{DeploymentError{.why = why, .missing_volumes = std::move(missing), .is_unplaced = true}};
}

// It never stops, and so leaves a path at which a task has files, or may have.
Task<void> AppDeployment::add_paths_of_scale(std::string app, AppServices services, Scales scales, KeptPaths& paths) {
  for (const auto& [name, service] : services) {
    const Service* running = service_in_docker(parts_.observed.docker(), app, name);
    if (running == nullptr || wanted_replicas(*running) < 2 || replicas_under(scales, name, service) != 1) continue;
    const Result<VolumePaths> written = co_await paths_of_tasks(app, name);
    for (const auto& [path, has_files] : written.ok() ? *written : VolumePaths()) {
      if (!has_files && is_left_to_keep(service, path)) paths[name].insert(path);
    }
  }
}

Task<Status<DeploymentError>> AppDeployment::add_image_mounts(std::string app, Loaded& loaded, DesiredApp desired,
                                                              AppRecord& record) {
  const bool is_deploy = is_deploy_of_files(desired, record, parts_.observed.services(app));
  std::map<std::string, std::string> names;
  for (const ServiceView& each : parts_.observed.services(app)) {
    if (each.version != record.target.version) names[each.name] = each.version;
  }
  const Result<VersionsOfServices, DeploymentError> running = co_await read_versions_of(app, names);
  if (!running.ok()) co_return Failure{running.error()};
  AppVersion& version = loaded.stored.version;
  const AppServices services = read_services(loaded.composition);
  KeptPaths before = kept_paths(loaded.composition);
  KeptPaths paths = inherited_paths(loaded.composition, running->by_service(), is_deploy);
  if (is_deploy) {
    for (const auto& [name, each] : running->versions)
      version.image_volumes.insert(each.version.image_volumes.begin(), each.version.image_volumes.end());
    std::set<std::string> unchecked =
        choose_start_checks(version, loaded.composition, running->by_service(), parts_.observed.services(app),
                            can_check_starts(parts_.observed.docker().nodes, parts_.observed.reports()));
    Result<std::map<std::string, VolumePaths>, DeploymentError> images =
        co_await inspect_images(app, loaded, record, std::move(unchecked));
    if (!images.ok()) co_return Failure{images.error()};
    CO_TRY(co_await add_paths_of_deploy(app, loaded, desired, record, std::move(*images), paths));
  } else if (record.phase == AppPhase::kDeploying && record.is_requested) {
    const bool is_rollback = change_of(desired).action == "rollback";
    for (const auto& [name, service] : services) {
      if (is_rollback && !service.is_global() && service_in_docker(parts_.observed.docker(), app, name) == nullptr)
        add_paths_of_ledger(app, name, service, parts_.volumes, paths);
    }
    co_await add_paths_of_scale(app, services, record.target.scales, paths);
  }
  const Variables variables = platform_variables(parts_.settings, loaded.listed ? &*loaded.listed : nullptr);
  const Status<AppProblem> set = set_kept_paths(app, variables, paths, version.files, loaded.composition);
  if (!set.ok()) co_return Failure{permanent(set.error())};
  // Replicas that have run apart, or that a rollback may bring back, must not open one folder: they may be databases.
  const Scales& good = record.good.version == record.target.version ? record.good.scales : record.target.scales;
  for (const std::string& name : choose_sharing(app, loaded.composition, parts_.volumes)) {
    const AppService& service = services.at(name);
    const uint64_t replicas =
        std::max(replicas_under(record.target.scales, name, service), replicas_under(good, name, service));
    if (paths[name] != before[name] && replicas <= 1) version.sharing.insert(name);
  }
  loaded.composition.sharing = version.sharing;
  // A team's service that has started without the volume needs no more time with it. A bad version must fail soon.
  for (const std::string& name : first_starts_of(app, version, loaded.composition, running->by_service())) {
    const bool may_fill = !names.contains(name) || compose::is_official_image(services.at(name).image) ||
                          (desired.empty_volumes && desired.empty_volumes->request == record.request);
    if (is_deploy && may_fill && paths[name] != before[name]) version.first_starts.insert(name);
  }
  co_return Status<DeploymentError>();
}

}  // namespace terrace::node
