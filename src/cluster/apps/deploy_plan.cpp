#include "cluster/apps/deploy_plan.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "cluster/apps/app_name.h"
#include "cluster/apps/rotate.h"
#include "cluster/apps/secrets.h"
#include "compose/stack.h"
#include "node/apps/deploy/admission.h"
#include "node/apps/deploy/render.h"
#include "node/apps/tasks/public_services.h"
#include "node/apps/versions/changes.h"
#include "node/apps/volumes/users.h"

namespace terrace::cluster {

namespace {

constexpr const char* kDatabaseAdvice =
    " For a database on RDS instead, set database = true for the application in cluster.tfvars, and run \"terrace up "
    "rds applications\".";

// Returns nullopt for a version that is missing or damaged.
Result<std::optional<DeployedVersion>> read_deployed(const Apps& apps, const std::string& app,
                                                     const std::string& name) {
  std::optional<node::StoredVersion> stored = TRY(apps.read_version(app, name));
  if (!stored) return std::optional<DeployedVersion>();
  Result<node::Composition, AppProblem> composition =
      node::read_composition(app, stored->version.files, apps.variables(app));
  if (!composition.ok()) return std::optional<DeployedVersion>();
  return std::optional(DeployedVersion{std::move(*stored), std::move(*composition)});
}

void add_mounts(const nlohmann::json& document, compose::EarlierMounts& earlier) {
  for (const auto& [key, volume] : object_at(document, "volumes").items()) earlier.volumes.insert(key);
  for (const auto& [name, service] : object_at(document, "services").items()) {
    for (const nlohmann::json& config : list_at(service, "configs"))
      earlier.files_at.emplace(name, text_at(config, "target"));
    for (const nlohmann::json& mount : list_at(service, "volumes")) {
      const compose::EarlierMounts::Place place{name, clean_path(text_at(mount, "target"))};
      if (text_at(mount, "type") == "volume") earlier.volume_at.emplace(place, text_at(mount, "source"));
      if (text_at(mount, "type") == "tmpfs" && flag_at(mount, "read_only")) earlier.files_at.insert(place);
    }
  }
}

// The volumes are those that the nodes have, or that the running or the requested version names.
Result<compose::EarlierMounts> earlier_mounts(const Apps& apps, const DeployPlan& plan) {
  compose::EarlierMounts earlier, of_request;
  if (plan.running) add_mounts(plan.running->composition.document, earlier);
  if (plan.desired.version != plan.running_name) {
    const std::optional<DeployedVersion> requested = TRY(read_deployed(apps, plan.app.name, plan.desired.version));
    if (requested) add_mounts(requested->composition.document, plan.running ? of_request : earlier);
  }
  earlier.volumes.merge(of_request.volumes);
  const std::string prefix = plan.app.name + "_";
  for (const VolumeReport& copy : plan.report.data.value_or(DataReport()).volumes) {
    if (copy.name.starts_with(prefix)) earlier.volumes.insert(copy.name.substr(prefix.size()));
  }
  return earlier;
}

class DeployChecks {
 public:
  DeployChecks(Apps& apps, DeployPlan& plan)
      : apps_(apps), plan_(plan), app_(plan.app), report_(plan.report), desired_(plan.desired) {}

  Status<> run() {
    TRY(check_scales());
    // The swarm leader repeats this check. It alone makes it if the credentials may not read the settings.
    if (apps_.settings())
      TRY(checked(node::check_listed(app_.name, app_.package.composition, apps_.listed(app_.name))));
    TRY(check_agents());
    TRY(check_ports());
    TRY(check_lost_listing());
    TRY(check_hosts());
    TRY(check_replicas());
    TRY(check_volumes_of_others());
    for (const std::string& each : image_volume_warnings(report_, app_.name)) warn(each);
    TRY(check_against_running());
    TRY(check_stored_secrets());
    return find_changed_secrets();
  }

 private:
  Status<> check_agents() {
    if (report_.time.empty()) return {};
    const node::Composition& composition = app_.package.composition;
    for (const nlohmann::json& service : object_at(composition.document, "services")) {
      if (service.contains(compose::kSecretVariablesKey) && !report_.features.contains(feature::kSecretVariables))
        return refuse("The agent of a manager is too old for secret:// in a variable", kUpgradeAgents);
    }
    if (!composition.order.empty() && !report_.features.contains(feature::kHealthyOrder))
      warn("The swarm leader's agent is too old to wait for service_healthy. Run \"terrace roll etcd\".");
    return {};
  }

  // Checks that the application's scales fit the new version.
  Status<> check_scales() const {
    if (desired_.is_removed) return {};  // its scales are forgotten
    SecretVersions secret_versions;
    for (const auto& [key, secret] : app_.package.composition.secrets) secret_versions[secret.parameter] = "";
    const Result<node::Rendering, AppProblem> rendering =
        render(app_.name, app_.version, app_.package.composition, desired_.scales, secret_versions);
    if (rendering.ok()) return {};
    return refuse(rendering.error().summary, fmt::format("{} First run \"terrace apps scale {} SERVICE=file\".",
                                                         rendering.error().detail, app_.name));
  }

  // Checks that no other application has a port that this one publishes on all nodes.
  Status<> check_ports() const {
    static const RE2 kReported(R"((\d+) -> \d+/(\w+))"), kOnAllNodes(R"((\d+):\d+/?(\w*))");
    std::map<std::string, std::string> owners;  // by PORT/PROTOCOL
    std::string number, protocol;
    for (const AppReport& other : report_.applications) {
      if (other.name == app_.name || other.state != AppState::kRunning) continue;
      for (const ServiceView& service : other.services) {
        for (const std::string& port : service.ports) {
          if (RE2::FullMatch(port, kReported, &number, &protocol)) owners[number + "/" + protocol] = other.name;
        }
      }
    }
    for (const auto& [name, service] : object_at(app_.package.composition.document, "services").items()) {
      for (const nlohmann::json& port : list_at(service, "ports")) {
        if (!port.is_string() || !RE2::FullMatch(port.get<std::string>(), kOnAllNodes, &number, &protocol)) continue;
        const auto owner = owners.find(number + "/" + (protocol.empty() ? "tcp" : protocol));
        if (owner != owners.end())
          return refuse(fmt::format("{} can't publish port {}", name, owner->first),
                        fmt::format("The application {} has it. Publish another port.", owner->second));
      }
    }
    return {};
  }

  // Only the cluster directory tells whether the list of applications was deleted on purpose.
  Status<> check_lost_listing() {
    const AppReport* app = find_app(report_, app_.name);
    if (app == nullptr || !app->has_lost_listing) return {};
    if (apps_.settings() && !apps_.settings()->applications.empty()) return {};  // it is back
    plan_.unlists = apps_.is_known_as_unlisted(app_.name);
    if (plan_.unlists) return {};
    return refuse(kListedApps.lost().message,
                  fmt::format("{} would lose its role and its confinement. Run \"terrace up applications\". If "
                              "it is no longer listed, deploy it from the cluster directory.",
                              app_.name));
  }

  // The swarm leader repeats these checks.
  Status<> check_hosts() const {
    const node::Composition& composition = app_.package.composition;
    if (!report_.time.empty() && !report_.domain && node::has_public_services(composition))
      return agent_too_old("the label terrace.https");
    if (!report_.time.empty() && !report_.more_domains && node::has_route_options(composition))
      return agent_too_old("the paths, redirects and timeouts of terrace.https");
    TRY(checked(node::check_hosts_are_free(app_.name, composition, owners_of_hosts(report_))));
    return apps_.settings() ? checked(node::check_certificate(composition, apps_.settings()->https)) : Status<>();
  }

  // Compose shares a volume that two projects name alike. But one service that is deployed twice would corrupt it.
  Status<> check_volumes_of_others() {
    if (!report_.data) return {};
    const std::vector<VolumeReport>& copies = report_.data->volumes;
    const nlohmann::json& document = app_.package.composition.document;
    std::set<std::string> added;
    for (const auto& [key, definition] : object_at(document, "volumes").items()) {
      if (!flag_at(definition, "external")) added.insert(node::docker_name(app_.name, key, definition));
    }
    for (const VolumeReport& copy : copies) {
      if (copy.app == app_.name && !copy.services.empty()) added.erase(copy.name);
    }
    for (const node::VolumeUser& user : node::users_in(document, app_.name, {})) {
      for (const VolumeReport& copy : copies) {
        if (copy.app == app_.name || !copy.is_used || !added.contains(copy.name) || !user.volumes.contains(copy.name))
          continue;
        const std::string what = fmt::format("{} would share {} with {}", user.name, copy.name, copy.app);
        const char* advice = "Give the volume another name. If both are to have the same files, declare it external.";
        if (copy.services.contains(user.name)) return refuse(what, advice);
        warn(what + ". " + advice);
      }
    }
    return {};
  }

  void warn(std::string text) {
    std::vector<std::string>& warnings = app_.package.warnings;
    if (std::ranges::count(warnings, text) == 0) apps_.reporter.caution(warnings.emplace_back(std::move(text)));
  }

  // The warnings of the files don't know the scales.
  Status<> check_replicas() {
    const nlohmann::json& document = app_.package.composition.document;
    const bool has_old_leader = !report_.time.empty() && !report_.features.contains(feature::kVolumeCopies);
    const node::VolumeUsers written = node::users_in(document, app_.name, {});
    for (node::VolumeUser& user :
         node::users_in(document, app_.name, desired_.is_removed ? Scales() : desired_.scales)) {
      if (user.is_colocated && has_old_leader)
        return agent_too_old(std::string("the label ") + compose::kColocateLabel);
      std::erase_if(user.volumes, std::not_fn(node::is_named_volume));
      if (user.volumes.empty() || user.wanted_nodes() == 1 || node::find_user(written, user.name)->wanted_nodes() > 1)
        continue;
      warn(compose::separate_copies_warning(user.name, user.volumes));
    }
    if (has_old_leader && node::groups_of(written).size() < written.size())
      warn(
          "The swarm leader's agent is too old to place services together that share a volume. Run \"terrace roll "
          "etcd\".");
    return {};
  }

  // Checks that each secret is set whose value does not come with this deploy. Without access to SSM, that is left to
  // the swarm leader.
  Status<> check_stored_secrets() {
    std::set<std::string> keys;
    for (const auto& [key, secret] : app_.package.composition.secrets) {
      if (!app_.secrets.contains(secret.parameter)) keys.insert(secret.parameter);
    }
    const Cluster& cluster = apps_.cluster;
    const Result<SecretVersions> stored =
        apps_.run("Reading the secrets",
                  node::read_secret_versions(cluster.aws().client(), cluster.values.name, app_.name, keys));
    if (!stored.ok() && stored.error().code != Error::kDenied) return Failure{stored.error()};
    const ListedApp* listed = apps_.listed(app_.name);
    if (listed != nullptr && listed->database && keys.erase(node::kDatabaseSecret) > 0)
      plan_.awaits_database = stored.ok() ? !stored->contains(node::kDatabaseSecret) : plan_.running_name.empty();
    for (const std::string& key : keys) {
      if (stored.ok() && !stored->contains(key))
        return refuse(fmt::format("{} has no secret {}", app_.name, key),
                      fmt::format("Set it with \"terrace apps secret set {} {}\".{}", app_.name, key,
                                  key == node::kDatabaseSecret ? kDatabaseAdvice : ""));
    }
    return {};
  }

  Status<> check_against_running() {
    if (!plan_.running) return {};
    warn_of_shared_volumes(plan_.running->composition);
    return checked(node::check_change(app_.name, plan_.running->composition, app_.package.composition));
  }

  void warn_of_shared_volumes(const node::Composition& running) {
    const nlohmann::json& before = object_at(running.document, "volumes");
    for (const auto& [name, volume] : object_at(app_.package.composition.document, "volumes").items()) {
      const bool is_shared = compose::is_shared_volume(volume);
      if (!before.contains(name) || compose::is_shared_volume(before[name]) == is_shared) continue;
      warn(fmt::format("The volume {} becomes {}. Its data is not moved, and stays on {}.", name,
                       is_shared ? "shared" : "local", is_shared ? "its nodes" : "the file system"));
    }
  }

  Status<> find_changed_secrets() {
    plan_.changed_secrets.clear();
    plan_.stored_secrets.clear();
    const SecretVersions held = plan_.running ? plan_.running->stored.version.secrets : SecretVersions();
    for (const auto& [key, value] : app_.secrets) {
      Result<std::optional<node::SecretValue>> read = apps_.read_parameter(apps_.parameter_of(app_.name, key));
      if (!read.ok() && read.error().code == Error::kDenied)
        return refuse(
            "These credentials may not store the secret " + key,
            fmt::format("Its value comes from the application's files. Give it \"external: true\" instead, and have an "
                        "operator run \"terrace apps secret set {} {}\".",
                        app_.name, key));
      std::optional<node::SecretValue> stored = TRY(std::move(read));
      TRY(check_unmanaged(apps_, app_.name, key));
      if (!stored || stored->value != value || (held.contains(key) && held.at(key) != stored->version))
        plan_.changed_secrets.insert(key);
      if (stored) plan_.stored_secrets[key] = std::move(*stored);
    }
    return {};
  }

  Apps& apps_;
  DeployPlan& plan_;
  LocalApp& app_;
  const AppsReport& report_;
  const DesiredApp& desired_;
};

}  // namespace

Status<> may_deploy(const std::string& app, const DesiredApp& desired) {
  if (desired.repository.empty() || desired.is_removed) return {};
  return refuse(app + " comes from the repository", "Change it there.");
}

// The running version is the one that the swarm leader reports, or else the one that was last requested.
Status<> refresh_deploy(Apps& apps, DeployPlan& plan) {
  const std::string& app = plan.app.name;
  plan.desired = TRY(apps.read_desired(app));
  TRY(may_deploy(app, plan.desired));
  plan.report = TRY(apps.report());
  const AppReport* reported = find_app(plan.report, app);
  plan.running_name = reported != nullptr && !reported->version.empty() ? reported->version : plan.desired.version;
  if (plan.desired.is_removed) plan.running_name.clear();
  plan.running = TRY(read_deployed(apps, app, plan.running_name));
  return {};
}

Result<DeployPlan> read_deploy(Apps& apps, const AppFolder& folder) {
  TRY(apps.read_settings());
  DeployPlan plan;
  plan.folder = folder.path();
  plan.origin = folder.origin(apps.variables(folder.folder_name()));
  const std::string name = plan.app.name = TRY(choose_name(apps, folder, plan.origin));
  if (node::check_app_name(name).ok()) TRY(refresh_deploy(apps, plan));
  plan.app = TRY(checked(folder.read(name, apps.variables(name), TRY(earlier_mounts(apps, plan)))));
  report_warnings(apps.reporter, plan.app.package);
  return plan;
}

Status<> check_deploy(Apps& apps, DeployPlan& plan) {
  return DeployChecks(apps, plan).run();
}

}  // namespace terrace::cluster
