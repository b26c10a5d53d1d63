#include "node/apps/deploy/deployment.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <iterator>
#include <set>

#include "app/admission/admission.h"
#include "app/admission/image_fit.h"
#include "app/compat/compose.h"
#include "app/parameters.h"
#include "app/registry/ecr_login.h"
#include "app/render/api_settings.h"
#include "app/versions/migrations.h"
#include "app/volumes/copies.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "docker/fields.h"
#include "docker/labels.h"
#include "docker/placement.h"
#include "node/apps/deploy/additions.h"
#include "node/apps/deploy/step.h"
#include "node/apps/registry/images.h"
#include "node/apps/tasks/endings.h"
#include "node/apps/tasks/public_services.h"
#include "node/apps/tasks/task_causes.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kDeployTimeout = std::chrono::minutes(5);
constexpr Duration kHelpTimeout = std::chrono::minutes(1);

DeploymentError retryable(std::string why) {
  return {std::move(why), true};
}

DeploymentError permanent(const AppProblem& problem) {
  return {problem.summary + ". " + problem.detail, false};
}

bool is_transient(const DockerError& error) {
  if (error.kind != DockerError::kRejected) return true;
  // Docker's own messages for a swarm that has no leader, is busy or is unreachable. It has no codes for them. The
  // last is for a network that another application has yet to create.
  constexpr std::array kMessages = {"does not have a leader", "Cannot connect",
                                    "context deadline",       "DeadlineExceeded",
                                    "code = Unavailable",     "out of sequence",
                                    "connection refused",     "not a swarm manager",
                                    "connection reset",       "failed to connect to the docker API",
                                    "error during connect",   "declared as external, but could not be found"};
  return std::any_of(kMessages.begin(), kMessages.end(),
                     [&](const char* text) { return error.message.find(text) != std::string::npos; });
}

DeploymentError from_docker(const DockerError& error) {
  return {error.last_line(), is_transient(error)};
}

std::vector<std::string> service_names(const Composition& composition) {
  std::vector<std::string> names;
  for (const auto& [name, service] : read_services(composition)) names.push_back(name);
  return names;
}

// `networks` is Docker's list, which also has the node's bridges.
std::map<std::string, std::string> subnets_of_others(const std::string& app, const Json& networks) {
  std::map<std::string, std::string> users;
  for (const Json& network : networks) {
    if (text_at(object_at(network, "Labels"), kStackLabel) == app) continue;
    for (const Json& range : list_at(object_at(network, "IPAM"), "Config"))
      users[text_at(range, "Subnet")] = "the network " + text_at(network, "Name");
  }
  return users;
}

bool has_members(const Json& object, const Json& members) {
  for (const auto& [key, value] : members.items()) {
    if (object_at(object, key.c_str()) != value) return false;
  }
  return true;
}

// Returns whether a task of a removed service still has one of the volumes open.
bool is_still_open(const DockerView& docker, const std::set<std::string>& volumes) {
  std::set<std::string> services;
  for (const Service& service : docker.services) services.insert(service.id);
  const std::set<std::string> nodes = ready_node_ids(docker.nodes);  // only these report their tasks
  return std::ranges::any_of(docker.tasks, [&](const SwarmTask& task) {
    return !services.contains(task.service_id) && nodes.contains(task.node_id) && task.state == TaskState::kRunning &&
           overlap(task.spec.volumes, volumes);
  });
}

}  // namespace

Variables platform_variables(const Settings& settings, const ListedApp* listed) {
  return app::platform_variables(settings.cluster, settings.account, settings.region,
                                 listed == nullptr ? "" : listed->bucket);
}

Task<Result<AppDeployment::Loaded, DeploymentError>> AppDeployment::read(std::string app, std::string version) {
  Result<std::optional<StoredVersion>> stored = co_await read_version(parts_.store, app, version);
  if (!stored.ok()) co_return Failure{retryable(stored.error().message)};
  if (!*stored) co_return Failure{DeploymentError{"version " + version + " is missing or damaged in the bucket"}};
  const ListedApp* listed = parts_.stacks.find(app);
  Result<Composition, AppProblem> composition =
      read_composition(app, (*stored)->version.files, platform_variables(parts_.settings, listed));
  if (!composition.ok()) co_return Failure{permanent(composition.error())};
  co_return Loaded{
      std::move(**stored), std::move(*composition), listed == nullptr ? std::nullopt : std::optional(*listed), {}};
}

Task<Result<AppDeployment::Loaded, DeploymentError>> AppDeployment::load(std::string app, std::string version) {
  Result<Loaded, DeploymentError> loaded = co_await read(app, version);
  if (!loaded.ok()) co_return loaded;
  // The digests are part of the stored version, too.
  const Composition pinned = with_images(loaded->composition, loaded->stored.version.images.value_or(PinnedImages()));
  const ListedApp* listed = loaded->listed ? &*loaded->listed : nullptr;
  const Status<AppProblem> checked = admit(app, pinned, {.applications = &parts_.stacks.applications});
  if (!checked.ok()) co_return Failure{permanent(checked.error())};
  std::set<std::string> registries = registries_of(loaded->composition);
  Result<Logins> logins = co_await read_logins(parts_.client, parts_.settings.cluster, std::move(registries));
  if (!logins.ok()) co_return Failure{retryable(logins.error().message)};
  loaded->logins = std::move(*logins);
  const auto is_own = [&](const auto& each) { return listed->is_in_cluster_registry(each.second.image); };
  if (listed == nullptr || std::ranges::none_of(read_services(pinned), is_own)) co_return loaded;
  Result<Login> token = co_await read_ecr_login(parts_.client);
  if (!token.ok()) co_return Failure{retryable(token.error().message)};
  loaded->logins[registry_of(listed->repository)] = std::move(*token);
  co_return loaded;
}

Task<Status<DeploymentError>> AppDeployment::add_listing(std::string app, Loaded& loaded, AppRecord& record) {
  if (!loaded.listed) co_return Status<DeploymentError>();
  std::vector<std::string> folders = shared_folders(app, loaded.composition);
  const Result<SharedStorage, DeploymentError> storage = co_await shared_.create(std::move(folders));
  if (!storage.ok()) co_return Failure{storage.error()};
  if (record.credentials_id.empty()) record.credentials_id = parts_.random.uuid();
  const Settings& settings = parts_.settings;
  loaded.listing = Listing{*loaded.listed,
                           settings.region,
                           settings.role_address,
                           record.credentials_id,
                           parts_.client.config().endpoint_url,
                           *storage};
  if (loaded.listed->database) {
    const Result<Stored<DatabaseRoots>> roots = co_await kDatabaseRoots.read(parts_.store);
    if (!roots.ok()) co_return Failure{retryable(roots.error().message)};
    loaded.listing->database_roots = roots->value.value_or(DatabaseRoots()).pem;
  }
  apply_listing(app, *loaded.listing, loaded.composition);
  co_return Status<DeploymentError>();
}

Task<Result<std::map<std::string, ReadVersion>, DeploymentError>> AppDeployment::read_versions(
    std::string app, std::set<std::string> names) {
  std::map<std::string, ReadVersion> versions;
  for (const std::string& name : names) {
    Result<Loaded, DeploymentError> each = co_await read(app, name);
    if (!each.ok() && each.error().is_retryable) co_return Failure{each.error()};
    if (each.ok()) versions[name] = {std::move(each->stored.version), std::move(each->composition)};
  }
  co_return versions;
}

Task<Status<DeploymentError>> AppDeployment::check_rollout(std::string app, const Loaded& loaded,
                                                           const AppRecord& record) {
  const std::string& version = record.target.version;
  AdmissionFacts facts;
  std::set<std::string> running;
  if (record.phase != AppPhase::kRollingBack) {
    for (const ServiceView& each : parts_.observed.services(app)) running.insert(each.version);
    running.erase(version);
  }
  Result<std::map<std::string, ReadVersion>, DeploymentError> others = co_await read_versions(app, running);
  if (!others.ok()) co_return Failure{others.error()};
  for (auto& [name, other] : *others) facts.running.push_back(std::move(other.composition));
  // A version that has run must still get a new secret or a new swarm after the domain or the nodes have changed.
  if (version != record.good.version) {
    facts.https = &parts_.stacks.https;
    for (const auto& [host, route] : routes_of(parts_.observed.docker().services)) facts.host_owners[host] = route.app;
    facts.architectures = loaded.stored.version.architectures.value_or(ImageArchitectures());
    facts.nodes = parts_.observed.docker().nodes;
    // Services that have this version already have its networks.
    if (std::ranges::count(parts_.observed.services(app), version, &ServiceView::version) == 0) {
      const DockerEngine::Response networks = co_await parts_.docker.get("/networks");
      if (!networks.ok()) co_return Failure{retryable(networks.error().message)};
      facts.taken.blocks = subnets_of_others(app, *networks);
      facts.taken.blocks[parts_.settings.address + "/18"] = "the VPC";  // it has at least that size
      facts.taken.blocks[parts_.settings.containers] = "container_network";
    }
  }
  const Status<AppProblem> admitted = admit(app, loaded.composition, facts);
  if (!admitted.ok()) co_return Failure{permanent(admitted.error())};
  co_return Status<DeploymentError>();
}

Task<Result<std::string, DeploymentError>> AppDeployment::look_up(std::string app, DesiredApp desired) {
  Result<Loaded, DeploymentError> loaded = co_await load(app, desired.version);
  if (!loaded.ok()) co_return Failure{loaded.error()};
  AppVersion version = std::move(loaded->stored.version);
  version.images.reset();
  version = co_await look_up_images(parts_.docker, version, loaded->composition, loaded->logins, parts_.log);
  // A new swarm has no services until they are deployed again.
  std::map<std::string, std::string> names;  // of the versions, by service
  if (const AppRecord* record = parts_.observed.record(app)) {
    for (const std::string& service : record->services) names[service] = record->target.version;
  }
  for (const ServiceView& each : parts_.observed.services(app)) names[each.name] = each.version;
  std::set<std::string> distinct;
  for (const auto& [service, name] : names) distinct.insert(name);
  const Result<std::map<std::string, ReadVersion>, DeploymentError> earlier = co_await read_versions(app, distinct);
  if (!earlier.ok()) co_return Failure{earlier.error()};
  std::map<std::string, const ReadVersion*> running;
  for (const auto& [service, name] : names) {
    if (earlier->contains(name)) running[service] = &earlier->at(name);
  }
  keep_running_digests(version, loaded->composition, running);
  choose_defaults(version, loaded->composition, running);
  version.who = desired.who;
  version.time = desired.time;
  Result<std::string> name = co_await add_version(parts_.store, app, desired.version, std::move(version));
  if (!name.ok()) co_return Failure{retryable(name.error().message)};
  co_return std::move(*name);
}

Task<Status<>> AppDeployment::keep_running_images(std::string app, std::string version) {
  Result<std::optional<StoredVersion>> stored = co_await read_version(parts_.store, app, version);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (!*stored || (*stored)->version.architectures) co_return Status<>();
  AppVersion& kept = (*stored)->version;
  if (!kept.images) kept.images = images_in_use(parts_.observed.docker().services, app, version);
  const Result<Loaded, DeploymentError> loaded = co_await load(app, version);
  if (!loaded.ok() && loaded.error().is_retryable) co_return Failure{loaded.error().why};
  if (loaded.ok()) kept = co_await look_up_images(parts_.docker, kept, loaded->composition, loaded->logins, parts_.log);
  co_return co_await complete_version(parts_.store, app, version, std::move(**stored));
}

Task<Result<std::string, DeploymentError>> AppDeployment::secret_value(std::string app, NewSecret secret) {
  const std::string parameter = secret_parameter(parts_.settings.cluster, app, secret.parameter);
  Result<std::optional<SecretValue>> read = co_await read_secret(parts_.client, parameter, secret.version);
  if (!read.ok()) co_return Failure{retryable(read.error().message)};
  if (!*read || (*read)->version != secret.version)
    co_return Failure{DeploymentError{"this version's value of the secret " + secret.parameter + " was removed"}};
  co_return std::move((*read)->value);
}

Task<Status<DeploymentError>> AppDeployment::fill_in_variables(std::string app, Rendering& rendering) {
  std::map<std::string, std::string> values;
  for (const NewSecret& each : rendering.secrets) {
    if (std::ranges::count(rendering.variables, each.name, &SecretVariable::secret) == 0) continue;
    Result<std::string, DeploymentError> value = co_await secret_value(app, each);
    if (!value.ok()) co_return Failure{value.error()};
    values[each.name] = std::move(*value);
  }
  if (!values.empty()) rendering.compose = with_secret_variables(rendering, values);
  co_return Status<DeploymentError>();
}

Task<Status<DeploymentError>> AppDeployment::create_secrets(std::string app, std::vector<NewSecret> secrets) {
  std::string path = stack_path("/secrets", app);
  const DockerEngine::Response existing = co_await parts_.docker.get(path);
  if (!existing.ok()) co_return Failure{retryable(existing.error().message)};
  std::set<std::string> names;
  for (const Json& each : *existing) names.insert(text_at(object_at(each, "Spec"), "Name"));
  for (const NewSecret& each : secrets) {
    if (names.contains(each.name)) continue;
    const Result<std::string, DeploymentError> value = co_await secret_value(app, each);
    if (!value.ok()) co_return Failure{value.error()};
    Json body{{"Name", each.name}, {"Labels", {{kStackLabel, app}}}, {"Data", base64_encode(*value)}};
    if (!each.template_driver.empty()) body["Templating"] = Json{{"Name", each.template_driver}};
    path = "/secrets/create";
    const DockerEngine::Response created = co_await parts_.docker.post(path, std::move(body));
    if (!created.ok()) co_return Failure{from_docker(created.error())};
  }
  co_return Status<DeploymentError>();
}

std::vector<Service> AppDeployment::retiring_services(const std::string& app,
                                                      const std::vector<std::string>& kept) const {
  std::vector<Service> services;
  for (const Service& service : parts_.observed.docker().services) {
    const bool is_own = service.app == app;
    if (is_own && std::ranges::count(kept, service.name) == 0) services.push_back(service);
  }
  return services;
}

Task<Status<DeploymentError>> AppDeployment::remove_service(Service service, std::string reason) {
  parts_.log.write(LogLevel::kInfo, "removing " + service.full_name + " first: " + reason);
  const std::string path = "/services/" + service.id;
  const DockerEngine::Response removed = co_await parts_.docker.erase(path);
  if (!removed.ok()) co_return Failure{retryable(removed.error().message)};
  co_return Status<DeploymentError>();
}

// A renamed database must not start while its predecessor has the files open.
Task<Status<DeploymentError>> AppDeployment::free_volumes(std::string app, Composition next,
                                                          std::vector<std::string> starting) {
  const std::vector<ServiceView> running = parts_.observed.services(app);
  const AppServices services = read_services(next);
  std::set<std::string> needed;
  for (const std::string& name : starting) {
    if (std::ranges::count(running, name, &ServiceView::name) == 0)
      needed.merge(mounts_in(app, next, services.at(name)).volumes);
  }
  bool is_open = is_still_open(parts_.observed.docker(), needed);
  const std::vector<Service> retiring = retiring_services(app, service_names(next));
  for (const Service& service : retiring) {
    if (!overlap(service.task.volumes, needed)) continue;
    const Status<DeploymentError> removed = co_await remove_service(service, "a new service has its volume");
    if (!removed.ok()) co_return removed;
    is_open = true;
  }
  if (is_open) co_return Failure{retryable("a removed service still has a volume open")};
  co_return Status<DeploymentError>();
}

Task<Status<DeploymentError>> AppDeployment::run_docker(std::string app, std::string folder,
                                                        std::vector<std::string> services) {
  if (!detaches_) {
    std::vector<std::string> help_arguments = {"stack", "deploy", "--help"};
    const Result<std::string, DockerError> help = co_await parts_.docker.run(std::move(help_arguments), kHelpTimeout);
    if (!help.ok()) co_return Failure{retryable(help.error().message)};
    detaches_ = help->find("--detach") != std::string::npos;
  }
  std::vector<std::string> arguments = {"--config", folder, "stack", "deploy", "--resolve-image=never"};
  arguments.emplace_back("--with-registry-auth");
  if (*detaches_) arguments.emplace_back("--detach=true");
  arguments.insert(arguments.end(), {"--compose-file", join_path(folder, "compose.json"), app});
  std::vector<Service> retiring = retiring_services(app, services);
  while (true) {
    const Result<std::string, DockerError> ran = co_await parts_.docker.run(arguments, kDeployTimeout);
    if (ran.ok()) co_return Status<DeploymentError>();
    // Docker has accepted the file by now, and names the service that has a port.
    const auto owner = std::ranges::find_if(retiring, [&](const Service& service) {
      const std::string words = "already in use by service '" + service.full_name + "'";
      return ran.error().message.find(words) != std::string::npos;
    });
    if (owner == retiring.end()) co_return Failure{from_docker(ran.error())};
    const Status<DeploymentError> removed = co_await remove_service(*owner, "a new service has its port");
    if (!removed.ok()) co_return removed;
    retiring.erase(owner);
  }
}

// For each service whose task is done or given up, returns the parts of its spec with which Docker starts no task.
std::map<std::string, Json> AppDeployment::abandoned_tasks(const std::string& app) const {
  std::map<std::string, Json> parts;
  for (const ServiceView& view : parts_.observed.services(app)) {
    const bool is_done = view.phase == ServicePhase::kDone;
    if ((view.phase != ServicePhase::kFailed && !is_done) || !view.has_ended_tasks) continue;
    for (const Service& service : parts_.observed.docker().services) {
      if (service.full_name != app + "_" + view.name || !service.is_replicated() || service.replicas == 0) continue;
      parts[view.name]["TaskTemplate"] = service.task_template();
      if (is_done) parts[view.name]["Mode"] = object_at(service.spec, "Mode");  // a new replica must not run twice
    }
  }
  return parts;
}

// Does what `docker stack deploy` cannot: adds the settings that it drops, labels the spared services, starts an
// abandoned task that has not changed, and frees the host ports that new tasks wait for.
Task<Status<DeploymentError>> AppDeployment::adjust_services(std::string app, std::vector<std::string> services,
                                                             Rendering rendering,
                                                             std::map<std::string, Json> abandoned) {
  std::string path = stack_path("/services", app);
  const DockerEngine::Response all = co_await parts_.docker.get(path);
  if (!all.ok()) co_return Failure{retryable(all.error().message)};
  std::set<std::string> ports;
  std::vector<Service> retiring;
  const std::vector<Service> deployed = parse_services(*all);
  for (const Service& service : deployed) {
    if (std::ranges::count(services, service.name) == 0) {
      retiring.push_back(service);
      continue;
    }
    if (std::ranges::count(rendering.services, service.name) == 0) continue;  // it is withheld
    ports.merge(host_ports(service));
    Json spec = with_api_settings(service.spec, rendering.api_settings[service.name]);
    if (rendering.spared.contains(service.name)) spec["Labels"].update(rendering.spared[service.name]);
    if (!rendering.spared.contains(service.name) && abandoned.contains(service.name) &&
        has_members(spec, abandoned.at(service.name)))
      run_again(spec);
    if (spec == service.spec) continue;
    path = service.update_path();
    const DockerEngine::Response updated = co_await parts_.docker.post(path, std::move(spec));
    if (!updated.ok()) co_return Failure{from_docker(updated.error())};
  }
  for (const Service& service : retiring) {
    if (!overlap(host_ports(service), ports)) continue;
    const Status<DeploymentError> removed = co_await remove_service(service, "a new service has its port");
    if (!removed.ok()) co_return removed;
  }
  co_return Status<DeploymentError>();
}

Task<Status<DeploymentError>> AppDeployment::deploy_stack(std::string app, Rendering rendering, Logins logins,
                                                          std::vector<std::string> services) {
  const std::string folder = join_path(parts_.folder, app);
  AppFiles files = std::move(rendering.configs);
  files["compose.json"] = std::move(rendering.compose);
  files["config.json"] = docker_config(logins);
  Status<FileError> written = parts_.files.make_directories(folder, 0700);
  for (const auto& [name, text] : files) {
    if (written.ok()) written = parts_.files.write_atomic(join_path(folder, name), text, 0600);
  }
  std::map<std::string, Json> abandoned = abandoned_tasks(app);
  Status<DeploymentError> done;
  if (written.ok() && rendering.spared.size() < rendering.services.size())
    done = co_await run_docker(app, folder, services);
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  if (!written.ok()) co_return Failure{retryable(written.error().message)};
  if (!done.ok()) co_return done;
  co_return co_await adjust_services(app, services, std::move(rendering), std::move(abandoned));
}

Task<Status<DeploymentError>> AppDeployment::submit(std::string app, const Loaded& loaded, Rendering rendering) {
  if (loaded.listing) {
    const Status<AppProblem> admitted = admit_rendering(app, *loaded.listing, rendering);
    if (!admitted.ok()) co_return Failure{permanent(admitted.error())};
  }
  CO_TRY(co_await fill_in_variables(app, rendering));
  CO_TRY(co_await create_secrets(app, rendering.secrets));
  CO_TRY(co_await free_volumes(app, loaded.composition, rendering.services));
  co_return co_await deploy_stack(app, std::move(rendering), loaded.logins, service_names(loaded.composition));
}

Result<Rendering, AppProblem> AppDeployment::render_next_part(const std::string& app, const Loaded& loaded,
                                                              const DesiredApp& desired, const SecretVersions& secrets,
                                                              AppRecord& record) const {
  const Composition& whole = loaded.composition;
  const AppTarget& target = record.target;
  const std::vector<ServiceView> running = parts_.observed.services(app);
  ServiceAdditions added = additions_for(
      {app, loaded.stored.version, whole, loaded.logins, record, parts_.observed.docker(), running, parts_.volumes});
  Waits waits = record.waits.value_or(Waits());
  std::set<std::string> withheld;
  if (record.waits) {
    for (auto& [name, addition] : added) {
      const bool is_submitted = std::ranges::count(record.services, name) > 0;
      addition.spared = is_submitted ? record.fingerprints[name] : "";
      if (!is_submitted && waits.contains(name)) withheld.insert(name);
    }
  } else {
    const Rendering all = TRY(render(app, target.version, whole, target.scales, secrets, added));
    const RolloutPlan plan = plan_rollout(whole, all, desired, record, running);
    record.migrations = migrations_of(whole);
    if (plan.migrations.empty()) record.stage = AppStage::kWhole;
    waits = plan_waits(with_dependencies(whole), plan);
    for (const ServiceView& each : running) {
      if (each.phase == ServicePhase::kDone && plan.changing.contains(each.name)) added[each.name].spared.clear();
    }
    std::ranges::copy_if(plan.changing, std::inserter(withheld, withheld.end()),
                         [&](const std::string& name) { return waits.contains(name); });
  }
  for (const std::string& name : withheld) added[name].is_withheld = true;
  Rendering rendering = TRY(render(app, target.version, whole, target.scales, secrets, added));
  record.is_wave = !withheld.empty();
  note_rendering(record, rendering);
  record.waits = std::move(waits);
  return rendering;
}

Task<Result<AppRecord, DeploymentError>> AppDeployment::deploy(std::string app, DesiredApp desired, AppRecord record) {
  const std::string name = record.target.version;
  Result<Loaded, DeploymentError> loaded = co_await load(app, name);
  if (!loaded.ok()) co_return Failure{loaded.error()};
  const Composition& composition = loaded->composition;
  AppVersion& version = loaded->stored.version;
  if (!version.architectures) {  // an older program has stored it
    version = co_await look_up_images(parts_.docker, version, composition, loaded->logins, parts_.log);
    const Status<> stored = co_await complete_version(parts_.store, app, name, loaded->stored);
    if (!stored.ok()) co_return Failure{retryable(stored.error().message)};
  }
  CO_TRY(co_await check_rollout(app, *loaded, record));
  apply_defaults(app, version, loaded->composition);
  CO_TRY(co_await add_listing(app, *loaded, record));
  avoid_unfit_nodes(loaded->composition, *version.architectures, parts_.observed.docker().nodes);
  mark_restarts(loaded->composition, record.target.restarts);
  std::set<std::string> keys;
  for (const auto& [key, secret] : composition.secrets) {
    if (!version.secrets.contains(secret.parameter)) keys.insert(secret.parameter);
  }
  const bool needs_database = loaded->listed && loaded->listed->database && keys.contains(kDatabaseSecret);
  Result<SecretVersions> current =
      co_await read_secret_versions(parts_.client, parts_.settings.cluster, app, std::move(keys));
  if (!current.ok()) co_return Failure{retryable(current.error().message)};
  if (needs_database && !current->contains(kDatabaseSecret)) co_return Failure{retryable("its database is not ready")};
  follow_secrets(record, std::move(*current), needs_database ? kDatabaseSecret : "");
  SecretVersions secrets = version.secrets;
  secrets.merge(record.secrets_in_use());
  const Status<RolloutRefusal> placed = co_await parts_.place(placement_request(app, composition, desired, record));
  if (!placed.ok())
    co_return Failure{
        DeploymentError{placed.error().why, placed.error().is_retryable, placed.error().missing_volumes, true}};
  Result<Rendering, AppProblem> rendering = render_next_part(app, *loaded, desired, secrets, record);
  if (!rendering.ok()) co_return Failure{permanent(rendering.error())};
  CO_TRY(co_await submit(app, *loaded, std::move(*rendering)));
  co_return record;
}

}  // namespace terrace::node
