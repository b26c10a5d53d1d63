#include "cluster/apps/deploy_plan.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "app/admission/admission.h"
#include "app/missing_secrets.h"
#include "app/public_hosts.h"
#include "app/render/description.h"
#include "app/stop_order.h"
#include "app/volumes/digests.h"
#include "app/volumes/image_volumes.h"
#include "app/volumes/replicas.h"
#include "base/json_fields.h"
#include "cluster/apps/file_secrets.h"
#include "cluster/apps/rotate.h"
#include "cluster/apps/secrets.h"
#include "cluster/apps/shared_data.h"
#include "compose/stack/stack.h"

namespace terrace::cluster {

namespace {

constexpr const char* kDatabaseAdvice =
    " For a database on RDS instead, set database = true for the application in cluster.tfvars, and run \"terrace up "
    "rds applications\".";

void add_mounts(const std::string& app, const app::Composition& composition, compose::EarlierMounts& earlier) {
  for (const auto& [key, volume] : app::read_volumes(app, composition)) earlier.volumes.insert(key);
  for (const auto& [name, service] : app::read_services(composition)) {
    if (!service.has_host_name) earlier.without_host_name.insert(name);
    for (const std::string& target : service.config_targets) earlier.files_at.emplace(name, target);
    for (const app::AppMount& mount : service.mounts) {
      const compose::EarlierMounts::Place place{name, clean_path(mount.target)};
      if (mount.type == app::AppMount::kVolume) earlier.volume_at.emplace(place, mount.source);
      if (mount.type == app::AppMount::kTmpfs && mount.is_read_only) earlier.files_at.insert(place);
    }
  }
}

// The volumes are those that the nodes have, or that the running or the requested version names.
Result<compose::EarlierMounts> earlier_mounts(const Apps& apps, const DeployPlan& plan) {
  compose::EarlierMounts earlier, of_request;
  if (plan.running) add_mounts(plan.app.name, plan.running->composition, earlier);
  if (plan.desired.version != plan.running_name) {
    const std::optional<DeployedVersion> requested = TRY(read_deployed(apps, plan.app.name, plan.desired.version));
    if (requested) add_mounts(plan.app.name, requested->composition, plan.running ? of_request : earlier);
  }
  earlier.volumes.merge(of_request.volumes);
  const std::string prefix = plan.app.name + "_";
  for (const VolumeReport& copy : plan.report.data.value_or(DataReport()).volumes) {
    if (copy.name.starts_with(prefix)) earlier.volumes.insert(copy.name.substr(prefix.size()));
  }
  return earlier;
}

// Shows the mounts that the swarm leader will take over from the last version. The files stay as they were written.
Status<> inherit_image_mounts(const Apps& apps, DeployPlan& plan) {
  if (plan.last() == nullptr) return {};
  app::AppPackage& package = plan.app.package;
  const app::ReadVersion last{plan.last()->stored.version, plan.last()->composition};
  AppFiles files = package.files;
  package.composition = TRY(checked(app::read_composition(plan.app.name, files, {})));
  const app::KeptPaths paths = app::inherited_paths(package.composition, app::for_all_services(last), true);
  return checked(app::set_kept_paths(plan.app.name, apps.variables(plan.app.name), paths, files, package.composition));
}

// Only a build could tell whether an image changes, and it would push that to the application's repository.
Result<bool> changes_nothing(const Apps& apps, const DeployPlan& plan) {
  if (!plan.running || plan.desired.version != plan.running_name || !plan.app.package.builds.services.empty() ||
      app::describe_version(plan.app.package.composition) != app::describe_version(plan.running->composition))
    return false;
  for (const auto& [key, value] : plan.app.secrets) {
    const std::optional<app::SecretValue> stored = TRY(apps.read_parameter(apps.parameter_of(plan.app.name, key)));
    if (!stored || stored->value != value) return false;
  }
  return true;
}

std::string heading_of(const DeployPlan& plan) {
  const std::string& app = plan.app.name;
  if (plan.desired.version.empty()) return fmt::format("This deploy creates the application {}.", app);
  if (plan.desired.is_removed)
    return fmt::format("This deploy replaces the removed application {}, and takes its volumes.", app);
  return fmt::format("This deploy replaces the application {}.", app);
}

class DeployChecks {
 public:
  DeployChecks(Apps& apps, DeployPlan& plan)
      : apps_(apps),
        plan_(plan),
        app_(plan.app),
        composition_(plan.app.package.composition),
        report_(plan.report),
        scales_(plan.desired.is_removed ? Scales() : plan.desired.scales) {}

  Status<> run() {
    app::AdmissionFacts facts = apps_.admission_facts(report_);
    facts.scales = &scales_;
    facts.taken = taken_addresses(apps_.cluster.values);
    if (plan_.running) facts.running.push_back(plan_.running->composition);
    facts.shared = TRY(find_shared_data(
        apps_, report_,
        {app_.name, composition_, plan_.running ? &plan_.running->composition : nullptr, app_.secrets}));
    for (const auto& [name, build] : app_.package.builds.services) facts.built.insert(name);
    const app::Composition next = with_sharing();
    TRY(checked(app::admit(app_.name, next, facts)));
    for (const app::SharedUse& each : facts.shared) warn(each.problem().summary + ". " + each.problem().detail);
    if (apps_.cluster.values.all.empty()) {  // with -cluster, the nodes' system is unknown
      for (const AppProblem& each :
           app::address_conflicts(app_.name, composition_, facts.running, {.has_dns_port = true}))
        warn(each.summary + ". " + each.detail);
    }
    TRY(check_lost_listing());
    TRY(check_private_hosts());
    for (const auto& [name, warning] : app::separate_copies_warnings(app_.name, next, scales_)) warn(warning);
    for (const std::string& each : app::cut_grace_warnings(next, apps_.cluster.values.has_spot_workers())) warn(each);
    warn_of_volumes();
    warn_of_opened_hosts();
    TRY(check_stored_secrets());
    TRY(find_changed_secrets());
    return check_file_secrets(apps_, plan_);
  }

 private:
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

  // A swarm leader of 0.4.0 would serve none of them.
  Status<> check_private_hosts() const {
    for (const auto& [name, service] : app::read_services(composition_)) {
      if (plan_.has_old_leader() && app::is_private(service.labels))
        return refuse(fmt::format("The cluster's agents can't keep {} private", name),
                      "They are those of 0.4.0. Finish the upgrade, and deploy again.");
    }
    return {};
  }

  void warn(std::string text) { plan_.warn(apps_.reporter, std::move(text)); }

  // Returns the version as the swarm leader will complete it.
  app::Composition with_sharing() const {
    VolumeLedger ledger;
    for (const VolumeReport& each : report_.data.value_or(DataReport()).volumes) {
      VolumeCopy& copy = ledger.copies.emplace_back(VolumeCopy{each.app, each.name, records::Place(each.instance)});
      for (const std::string& service : each.services) copy.services[service] = 1;
    }
    app::Composition next = composition_;
    next.sharing = app::choose_sharing(app_.name, next, ledger);
    return next;
  }

  void warn_of_opened_hosts() {
    if (!plan_.running) return;
    const std::map<std::string, std::string> closed = app::routes_in(plan_.running->composition, false);
    const std::map<std::string, std::string> open = app::routes_in(composition_, true);
    const std::map<std::string, std::string> still_closed = app::routes_in(composition_, false);
    for (const auto& [host, service] : closed) {
      const std::string wildcard = "*" + compose::host_part(host).substr(host.find('.'));
      if (open.contains(host) || (!still_closed.contains(host) && open.contains(wildcard)))
        warn(host + " was private, and this deploy opens it to everybody.");
    }
  }

  void warn_of_volumes() {
    for (const std::string& each : image_volume_warnings(report_, app_.name)) warn(each);
  }

  // Checks that each secret is set whose value does not come with this deploy. Without access to SSM, that is left to
  // the swarm leader.
  Status<> check_stored_secrets() {
    std::set<std::string> keys = app::parameters_of(composition_);
    std::erase_if(keys, [&](const std::string& key) { return app_.secrets.contains(key); });
    const Cluster& cluster = apps_.cluster;
    const Result<SecretVersions> stored = apps_.run(
        "Reading the secrets", app::read_secret_versions(cluster.aws().client(), cluster.values.name, app_.name, keys));
    if (!stored.ok() && stored.error().code != Error::kDenied) return Failure{stored.error()};
    const ListedApp* listed = apps_.listed(app_.name);
    if (listed != nullptr && listed->database && keys.erase(app::kDatabaseSecret) > 0)
      plan_.awaits_database = stored.ok() ? !stored->contains(app::kDatabaseSecret) : plan_.running_name.empty();
    if (!stored.ok()) return {};
    const std::optional<AppProblem> missing =
        app::missing_secrets(app_.name, keys, plan_.desired.staged.in_effect(*stored));
    if (!missing) return {};
    const bool lacks_database = keys.contains(app::kDatabaseSecret) && !stored->contains(app::kDatabaseSecret);
    return refuse(missing->summary, missing->detail + (lacks_database ? kDatabaseAdvice : ""));
  }

  Status<> find_changed_secrets() {
    plan_.changed_secrets.clear();
    plan_.stored_secrets.clear();
    const SecretVersions held = plan_.running ? plan_.running->stored.version.secrets : SecretVersions();
    for (const auto& [key, value] : app_.secrets) {
      Result<std::optional<app::SecretValue>> read = apps_.read_parameter(apps_.parameter_of(app_.name, key));
      if (!read.ok() && read.error().code == Error::kDenied)
        return refuse(
            "These credentials may not store the secret " + key,
            fmt::format("Its value comes from the application's files. Give it \"external: true\" instead, and have an "
                        "operator run \"terrace apps secret set {} {}\".",
                        app_.name, key));
      std::optional<app::SecretValue> stored = TRY(std::move(read));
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
  const app::Composition& composition_;
  const AppsReport& report_;
  const Scales scales_;  // a removed application has forgotten its own
};

}  // namespace

Result<std::optional<DeployedVersion>> read_deployed(const Apps& apps, const std::string& app,
                                                     const std::string& name) {
  std::optional<app::StoredVersion> stored = TRY(apps.read_version(app, name));
  if (!stored) return std::optional<DeployedVersion>();
  Result<app::Composition, AppProblem> composition =
      app::read_composition(app, stored->version.files, apps.variables(app));
  if (!composition.ok()) return std::optional<DeployedVersion>();
  composition->sharing = stored->version.sharing;
  return std::optional(DeployedVersion{std::move(*stored), std::move(*composition)});
}

void DeployPlan::warn(Reporter& reporter, std::string text) {
  std::vector<std::string>& warnings = app.package.warnings;
  if (std::ranges::count(warnings, text) == 0) reporter.caution(warnings.emplace_back(std::move(text)));
}

void warn_of_half_restored(Reporter& reporter, const AppReport* app) {
  if (app == nullptr || app->stop != StopCause::kHalfRestored) return;
  reporter.caution(
      fmt::format("A restore has failed, and this deploy starts {} with its data half replaced. To get the earlier "
                  "data, run \"{}\".",
                  app->name, app->undo));
}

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
  plan.removed = TRY(read_deployed(apps, app, plan.desired.is_removed ? plan.desired.version : ""));
  return {};
}

Result<DeployPlan> read_deploy(Apps& apps, const AppFolder& folder) {
  TRY(apps.read_settings());
  DeployPlan plan;
  plan.folder = folder.path();
  plan.choice = TRY(choose_name(apps, folder));
  const std::string name = plan.app.name = plan.choice.name;
  if (app::check_app_name(name).ok()) TRY(refresh_deploy(apps, plan));
  const std::string& reported = plan.report.container_network;
  Result<LocalApp, AppProblem> local = folder.read(
      name, apps.variables(name), reported.empty() ? apps.cluster.values.text("container_network") : reported,
      TRY(earlier_mounts(apps, plan)));
  if (!local.ok() && plan.choice.unless_equal) return Failure{*plan.choice.unless_equal};
  plan.app = TRY(checked(std::move(local)));
  TRY(inherit_image_mounts(apps, plan));
  if (plan.choice.unless_equal && !TRY(changes_nothing(apps, plan))) return Failure{*plan.choice.unless_equal};
  apps.reporter.say(heading_of(plan));
  warn_of_half_restored(apps.reporter, find_app(plan.report, name));
  return plan;
}

Status<> check_deploy(Apps& apps, DeployPlan& plan) {
  TRY(inherit_image_mounts(apps, plan));
  return DeployChecks(apps, plan).run();
}

}  // namespace terrace::cluster
