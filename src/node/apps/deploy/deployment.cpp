#include "node/apps/deploy/deployment.h"

#include <algorithm>
#include <set>

#include "app/admission/admission.h"
#include "app/admission/image_fit.h"
#include "app/compat/compose.h"
#include "app/missing_secrets.h"
#include "app/parameters.h"
#include "app/versions/migrations.h"
#include "app/volumes/digests.h"
#include "app/volumes/replicas.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "docker/fields.h"
#include "docker/labels.h"
#include "node/apps/deploy/additions.h"
#include "node/apps/deploy/first_start_time.h"
#include "node/apps/deploy/image_pulls.h"
#include "node/apps/deploy/rollback.h"
#include "node/apps/deploy/step.h"
#include "node/apps/registry/images.h"
#include "node/apps/tasks/public_services.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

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
  composition->sharing = (*stored)->version.sharing;
  co_return Loaded{
      std::move(**stored), std::move(*composition), listed == nullptr ? std::nullopt : std::optional(*listed), {}};
}

Task<Result<AppDeployment::Loaded, DeploymentError>> AppDeployment::load(std::string app, std::string version) {
  Result<Loaded, DeploymentError> loaded = co_await read(app, version);
  if (!loaded.ok()) co_return loaded;
  // The digests are part of the stored version, too.
  const Composition pinned = with_images(loaded->composition, loaded->stored.version.images.value_or(PinnedImages()));
  const Status<AppProblem> checked = admit(app, pinned, {.applications = &parts_.stacks.applications});
  if (!checked.ok()) co_return Failure{permanent(checked.error())};
  std::set<std::string> images;
  for (const auto& [name, service] : read_services(pinned)) images.insert(service.image);
  Result<Logins> logins = co_await read_image_logins(parts_.client, parts_.settings.cluster, loaded->listed, images);
  if (!logins.ok()) co_return Failure{retryable(logins.error().message)};
  loaded->logins = std::move(*logins);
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

std::map<std::string, const ReadVersion*> AppDeployment::VersionsOfServices::by_service() const {
  std::map<std::string, const ReadVersion*> all;
  for (const auto& [service, name] : names) {
    if (versions.contains(name)) all[service] = &versions.at(name);
  }
  return all;
}

Task<Result<AppDeployment::VersionsOfServices, DeploymentError>> AppDeployment::read_versions_of(
    std::string app, std::map<std::string, std::string> names) {
  std::set<std::string> distinct;
  for (const auto& [service, name] : names) distinct.insert(name);
  Result<std::map<std::string, ReadVersion>, DeploymentError> versions = co_await read_versions(app, distinct);
  if (!versions.ok()) co_return Failure{versions.error()};
  co_return VersionsOfServices{std::move(names), std::move(*versions)};
}

Task<Status<DeploymentError>> AppDeployment::check_rollout(std::string app, const Loaded& loaded,
                                                           const AppRecord& record) {
  const std::string& version = record.target.version;
  AdmissionFacts facts;
  facts.scales = &record.target.scales;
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
  if (!desired.secrets.empty()) {
    Result<std::string> holder =
        co_await add_holder(parts_.store, app, desired.version, desired.secrets, desired.who, desired.time);
    if (!holder.ok()) co_return Failure{retryable(holder.error().message)};
    desired.version = std::move(*holder);
  }
  if (!desired.looks_up) co_return desired.version;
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
  const Result<VersionsOfServices, DeploymentError> current = co_await read_versions_of(app, names);
  if (!current.ok()) co_return Failure{current.error()};
  const std::map<std::string, const ReadVersion*> running = current->by_service();
  std::set<std::string> removed_names;
  if (!desired.removed_version.empty()) removed_names.insert(desired.removed_version);
  const Result<std::map<std::string, ReadVersion>, DeploymentError> removed =
      co_await read_versions(app, removed_names);
  if (!removed.ok()) co_return Failure{removed.error()};
  std::map<std::string, const ReadVersion*> earlier = running;
  for (const auto& [name, each] : *removed) earlier.merge(for_all_services(each));
  const Status<AppProblem> kept =
      set_kept_paths(app, platform_variables(parts_.settings, parts_.stacks.find(app)),
                     inherited_paths(loaded->composition, earlier, true), version.files, loaded->composition);
  if (!kept.ok()) co_return Failure{permanent(kept.error())};
  keep_digests(app, version, loaded->composition, earlier, desired.pull,
               whole_seconds(parts_.client.loop().clock().wall()));
  keep_running_digests(version, loaded->composition, running);
  choose_defaults(version, loaded->composition, running);
  version.first_starts = first_starts_of(app, version, loaded->composition, running);
  version.sharing = choose_sharing(app, loaded->composition, parts_.volumes);
  version.who = desired.who;
  version.time = desired.time;
  Result<std::string> name = co_await add_version(parts_.store, app, desired.version, std::move(version));
  if (!name.ok()) co_return Failure{retryable(name.error().message)};
  co_return std::move(*name);
}

Task<Result<AppRecord, DeploymentError>> AppDeployment::mix(std::string app, AppRecord record) {
  const std::vector<ServiceView> ahead = services_ahead(record, parts_.observed.services(app));
  std::set<std::string> names = {record.good.version};
  for (const ServiceView& each : ahead) names.insert(each.version);
  const Result<std::map<std::string, ReadVersion>, DeploymentError> versions = co_await read_versions(app, names);
  if (!versions.ok()) co_return Failure{versions.error()};
  record.kept.emplace();
  if (!versions->contains(record.good.version)) co_return record;  // its deploy reports that
  const RollbackChoice choice = choose_rollback(app, record, ahead, *versions);
  record.reverted = choice.reverted;
  Result<MixedVersion, AppProblem> mixed = mixed_version(app, versions->at(record.good.version), choice.kept);
  if (!mixed.ok()) co_return Failure{permanent(mixed.error())};
  if (mixed->kept.empty()) co_return record;
  mixed->version.who = kAutomatic;
  mixed->version.time = rfc3339(std::chrono::seconds(record.since));
  const std::string name = version_of(mixed->version.files);
  const Result<std::string> stored = co_await add_version(parts_.store, app, name, std::move(mixed->version));
  if (!stored.ok()) co_return Failure{retryable(stored.error().message)};
  record.kept = std::move(mixed->kept);
  record.target.version = record.good.version = *stored;
  record.is_wave = false;
  record.waits.reset();
  co_return record;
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

Task<Status<DeploymentError>> AppDeployment::pull_first(std::string app, const Loaded& loaded, AppRecord& record) {
  const DockerView& docker = parts_.observed.docker();
  std::vector<Json> pulls = needed_pulls(app, record, loaded.stored.version, loaded.composition, docker);
  if (pulls.empty()) co_return Status<DeploymentError>();
  Loop& loop = parts_.client.loop();
  CO_TRY(co_await pull_images(loop, parts_.docker, app, record, std::move(pulls), loaded.logins, docker.nodes));
  record.since = whole_seconds(loop.clock().wall());  // the services get their whole time to start
  co_return Status<DeploymentError>();
}

Result<Rendering, AppProblem> AppDeployment::render_next_part(const std::string& app, const Loaded& loaded,
                                                              const DesiredApp& desired, const SecretVersions& secrets,
                                                              bool is_stopped, AppRecord& record) const {
  const Composition& whole = loaded.composition;
  const AppTarget& target = record.target;
  const std::vector<ServiceView> running = parts_.observed.services(app);
  ServiceAdditions added = additions_for({app, loaded.stored.version, whole, loaded.logins, record,
                                          parts_.observed.docker(), running, parts_.volumes, is_stopped});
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
    waits = plan_waits(with_dependencies(whole), plan);
    withheld = begin_rollout(whole, plan, waits, running, record, added);
  }
  for (const std::string& name : withheld) added[name].is_withheld = true;
  Rendering rendering = TRY(render(app, target.version, whole, target.scales, secrets, added));
  record.is_wave = !withheld.empty();
  note_rendering(record, rendering);
  record.waits = std::move(waits);
  return rendering;
}

// A command may have staged some of them since `staged` was read, and so that is read again.
Task<Result<SecretVersions>> AppDeployment::secrets_in_effect(std::string app, std::set<std::string> keys,
                                                              StagedSecrets staged) {
  Result<SecretVersions> current = co_await read_secret_versions(parts_.client, parts_.settings.cluster, app, keys);
  if (!current.ok() || keys.empty()) co_return current;
  const Result<Stored<AppChanges>> stored = co_await kDesiredApp.of(app).read(parts_.store);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (stored->value.value_or(AppChanges()).accepted.staged != staged)
    co_return Failure{std::string("its secrets are being changed")};
  co_return staged.in_effect(std::move(*current));
}

Task<Result<AppRecord, DeploymentError>> AppDeployment::deploy(std::string app, DesiredApp desired, AppRecord record,
                                                               bool is_stopped) {
  const std::string name = record.target.version;
  Result<Loaded, DeploymentError> loaded = co_await load(app, name);
  if (!loaded.ok()) co_return Failure{loaded.error()};
  const Composition& composition = loaded->composition;
  AppVersion& version = loaded->stored.version;
  if (!version.architectures) {  // it was stored before 0.4.0
    version = co_await look_up_images(parts_.docker, version, composition, loaded->logins, parts_.log);
    const Status<> stored = co_await complete_version(parts_.store, app, name, loaded->stored);
    if (!stored.ok()) co_return Failure{retryable(stored.error().message)};
  }
  CO_TRY(co_await check_rollout(app, *loaded, record));
  const AppVersion as_stored = version;
  if (!record.waits) CO_TRY(co_await add_image_mounts(app, *loaded, desired, record));
  apply_defaults(app, version, loaded->composition);
  CO_TRY(co_await add_listing(app, *loaded, record));
  avoid_unfit_nodes(loaded->composition, *version.architectures, parts_.observed.docker().nodes);
  mark_restarts(loaded->composition, record.target.restarts);
  std::set<std::string> keys = parameters_of(composition);
  std::erase_if(keys, [&](const std::string& key) { return version.secrets.contains(key); });
  const bool needs_database = loaded->listed && loaded->listed->database && keys.contains(kDatabaseSecret);
  Result<SecretVersions> current = co_await secrets_in_effect(app, std::move(keys), desired.staged);
  if (!current.ok()) co_return Failure{retryable(current.error().message)};
  if (needs_database && !current->contains(kDatabaseSecret)) {
    const std::string problem = parts_.database_problem(app);
    co_return Failure{retryable("its database is not ready" + (problem.empty() ? "" : ". " + problem))};
  }
  follow_secrets(record, std::move(*current), needs_database ? kDatabaseSecret : "");
  SecretVersions secrets = version.secrets;
  secrets.merge(record.secrets_in_use());
  if (may_pull_first(desired, record, version)) CO_TRY(co_await pull_first(app, *loaded, record));
  const Status<RolloutRefusal> placed = co_await parts_.place(placement_request(app, composition, desired, record));
  if (!placed.ok())
    co_return Failure{
        DeploymentError{placed.error().why, placed.error().is_retryable, placed.error().missing_volumes, true}};
  // Not before the last refusal: the rollback may have this very version, and must find it as it was.
  if (version.files != as_stored.files || version.image_volumes != as_stored.image_volumes ||
      version.start_checks != as_stored.start_checks) {
    const Status<> stored = co_await complete_version(parts_.store, app, name, loaded->stored);
    if (!stored.ok()) co_return Failure{retryable(stored.error().message)};
  }
  Result<Rendering, AppProblem> rendering = render_next_part(app, *loaded, desired, secrets, is_stopped, record);
  if (!rendering.ok()) co_return Failure{permanent(rendering.error())};
  CO_TRY(co_await submit(app, *loaded, std::move(*rendering)));
  co_return record;
}

}  // namespace terrace::node
