#include "cluster/apps/deploy.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <algorithm>
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/apps/rotate.h"
#include "cluster/apps/timeline.h"
#include "compose/stack.h"
#include "node/apps/deploy/admission.h"
#include "node/apps/deploy/render.h"
#include "node/apps/tasks/public_services.h"
#include "node/apps/versions/changes.h"
#include "node/apps/volumes/users.h"

namespace terrace::cluster {

namespace {

Status<> may_deploy(const std::string& app, const DesiredApp& desired) {
  if (desired.repository.empty() || desired.is_removed) return {};
  return refuse(app + " comes from the repository", "Change it there.");
}

class DeployChecks {
 public:
  DeployChecks(Apps& apps, DeployPlan& plan) : apps_(apps), plan_(plan), app_(plan.app) {}

  Status<> run() {
    TRY(check_desired_state());
    // The swarm leader repeats this check. It alone makes it if the credentials may not read the settings.
    if (apps_.settings())
      TRY(checked(node::check_listed(app_.name, app_.package.composition, apps_.listed(app_.name))));
    report_ = TRY(apps_.report());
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
  // Checks that the repository does not manage this application, and that its scales fit the new version.
  Status<> check_desired_state() {
    desired_ = TRY(apps_.read_desired(app_.name));
    TRY(may_deploy(app_.name, desired_));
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
      if (other.name == app_.name || other.state != "running") continue;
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

  void warn(std::string text) { apps_.reporter.caution(app_.package.warnings.emplace_back(std::move(text))); }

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
      apps_.reporter.caution(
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
                      fmt::format("Set it with \"terrace apps secret set {} {}\".", app_.name, key));
    }
    return {};
  }

  // Reads the version that the swarm leader reports, or else the one that was last requested.
  Status<> check_against_running() {
    const AppReport* reported = find_app(report_, app_.name);
    if (!desired_.is_removed)
      plan_.running_name = reported != nullptr && !reported->version.empty() ? reported->version : desired_.version;
    std::optional<node::StoredVersion> stored = TRY(apps_.read_version(app_.name, plan_.running_name));
    if (!stored) return {};
    Result<node::Composition, AppProblem> composition =
        node::read_composition(app_.name, stored->version.files, apps_.variables(app_.name));
    if (!composition.ok()) return {};
    plan_.running = DeployedVersion{std::move(*stored), std::move(*composition)};
    warn_of_shared_volumes(plan_.running->composition);
    return checked(node::check_change(app_.name, plan_.running->composition, app_.package.composition));
  }

  void warn_of_shared_volumes(const node::Composition& running) {
    const nlohmann::json& before = object_at(running.document, "volumes");
    for (const auto& [name, volume] : object_at(app_.package.composition.document, "volumes").items()) {
      const bool is_shared = compose::is_shared_volume(volume);
      if (!before.contains(name) || compose::is_shared_volume(before[name]) == is_shared) continue;
      app_.package.warnings.push_back(fmt::format("The volume {} becomes {}. Its data is not moved, and stays on {}.",
                                                  name, is_shared ? "shared" : "local",
                                                  is_shared ? "its nodes" : "the file system"));
      apps_.reporter.caution(app_.package.warnings.back());
    }
  }

  Status<> find_changed_secrets() {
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
  AppsReport report_;
  DesiredApp desired_;
};

// The running version follows a parameter if an older command stored it, or if the secret was external there. It must
// keep its value when this deploy writes another, also for a rollback.
Status<> keep_running_secrets(const Apps& apps, DeployPlan& plan) {
  if (!plan.running) return {};
  SecretVersions& held = plan.running->stored.version.secrets;
  const size_t before = held.size();
  for (const auto& [name, secret] : plan.running->composition.secrets) {
    const std::string& key = secret.parameter;
    if (plan.changed_secrets.contains(key) && plan.stored_secrets.contains(key))
      held.emplace(key, plan.stored_secrets[key].version);
  }
  if (held.size() == before) return {};
  return apps.run("Keeping the secrets of the running version",
                  node::complete_version(apps.store(), plan.app.name, plan.running_name, plan.running->stored));
}

// Secrets go to SSM, never to the bucket.
Result<SecretVersions> store_secrets(const Apps& apps, const DeployPlan& plan) {
  SecretVersions versions;
  for (const auto& [key, value] : plan.app.secrets) {
    const auto stored = plan.stored_secrets.find(key);
    const bool exists = stored != plan.stored_secrets.end();
    if (exists && stored->second.value == value)
      versions[key] = stored->second.version;
    else
      versions[key] = TRY(apps.write_parameter(apps.parameter_of(plan.app.name, key), value,
                                               "Secret of the application " + plan.app.name, exists));
  }
  return versions;
}

// Returns whether the report still shows that a version has failed.
bool has_failed(const AppReport& app, const std::string& version) {
  bool has_failed = app.failed == version && app.version != version;
  std::map<std::string, RunState> last;  // of each migration
  for (const Run& run : app.runs.value_or(std::vector<Run>())) {
    if (run.kind == RunKind::kMigration && run.version == version) last[run.service] = run.state;
  }
  for (const auto& [service, state] : last) has_failed = has_failed || state != RunState::kSucceeded;
  return has_failed;
}

Result<std::string> version_of_entry(Apps& apps, const std::string& app, const std::string& name) {
  const std::string advice = fmt::format("To list the entries, run \"terrace apps history {}\".", app);
  const std::vector<HistoryEntry> entries = TRY(read_history(apps, app));
  const auto entry = std::ranges::find(entries, name, &HistoryEntry::name);
  if (entry == entries.end()) return refuse(fmt::format("The history of {} has no entry {}", app, name), advice);
  if (entry->version.empty())
    return refuse(fmt::format("{} of {} has no version", name, app),
                  fmt::format("That {} has deployed nothing. {}", entry->change.action, advice));
  return entry->version;
}

bool keeps_running(const ServiceView& service) {
  return service.phase != ServicePhase::kIdle && service.phase != ServicePhase::kDone && service.desired > 0;
}

Result<std::vector<std::string>> services_to_restart(Reporter& reporter, const AppReport& app,
                                                     const std::optional<std::string>& name) {
  if (name) {
    if (keeps_running(*TRY(find_service(app, *name)))) return std::vector{*name};
    return refuse(
        fmt::format("{} of {} has no task to restart", *name, app.name),
        fmt::format("It runs once, has a schedule or has no replicas. To run it now, run \"terrace apps run {} {}\".",
                    app.name, *name));
  }
  std::vector<std::string> names;
  for (const ServiceView& each : app.services) {
    if (!keeps_running(each)) continue;
    if (!each.has_volumes) names.push_back(each.name);
    if (each.has_volumes)
      reporter.note(
          fmt::format("{0} is left running, because it has a local volume and must stop before it starts. To "
                      "restart it, run \"terrace apps restart {1} {0}\".",
                      each.name, app.name));
  }
  if (!names.empty()) return names;
  return refuse(app.name + " has no service to restart",
                fmt::format("\"terrace apps status {}\" lists its services.", app.name));
}

}  // namespace

Result<DeployPlan> plan_deploy(Apps& apps, const AppFolder& folder) {
  TRY(apps.read_settings());
  DeployPlan plan;
  plan.app = TRY(checked(folder.read(apps.variables(folder.name()))));
  for (const std::string& each : plan.app.package.warnings) apps.reporter.caution(each);
  TRY(DeployChecks(apps, plan).run());
  return plan;
}

Result<AppRequest> deploy(Apps& apps, DeployPlan plan) {
  const LocalApp& app = plan.app;
  AppVersion version{app.package.files, "", "", app.package.sources};
  TRY(keep_running_secrets(apps, plan));
  version.secrets = TRY(store_secrets(apps, plan));
  const std::string name = TRY(apps.add_version(app.name, app.version, std::move(version)));
  Change change = apps.new_change("deploy");
  change.origin.commit = plan.commit;
  const std::string id = TRY(apps.update_desired(app.name, change, [&](DesiredApp& desired) -> Status<> {
    TRY(may_deploy(app.name, desired));
    desired.version = name;
    desired.looks_up = desired.migrates = true;
    desired.unlists = plan.unlists;
    desired.is_removed = false;
    return {};
  }));
  if (plan.awaits_database)
    apps.reporter.note(
        fmt::format("The deploy waits until the cluster has created the database, and stored its secret {}.",
                    node::kDatabaseSecret));
  const std::string from = app.package.sources.size() > 1 ? ", from " + joined(app.package.sources) : "";
  return AppRequest{app.name, id, fmt::format("Deploying {}, version {}{}", app.name, name, from)};
}

Result<AppRequest> roll_back(Apps& apps, const std::string& app, std::optional<std::string> version) {
  if (version && version->starts_with('v')) version = TRY(version_of_entry(apps, app, *version));
  const AppsReport report = TRY(apps.report());
  const std::vector<Apps::Version> versions = TRY(apps.versions(app));
  if (versions.empty()) return unknown_app(app);
  const AppReport current = find_app(report, app) != nullptr ? *find_app(report, app) : AppReport();
  auto chosen = std::ranges::find_if(versions, [&](const Apps::Version& each) {
    return version ? each.name.starts_with(*version) : each.name == current.version;
  });
  const auto is_good = [&](const Apps::Version& each) {
    return each.has_run.value_or(!has_failed(current, each.name));
  };
  // A removed application rolls back to its newest good version.
  if (!version)
    chosen = std::find_if(chosen == versions.end() ? versions.begin() : std::next(chosen), versions.end(), is_good);
  if (chosen == versions.end())
    return refuse(
        version ? fmt::format("{} has no version {}", app, *version) : app + " has no earlier version that has run",
        fmt::format("To list the versions, run \"terrace apps status {}\".", app));
  const std::string id = TRY(apps.update_desired(app, apps.new_change("rollback"), [&](DesiredApp& desired) {
    desired.version = chosen->name;
    desired.looks_up = false;
    desired.migrates = !is_good(*chosen);
    desired.is_removed = false;
    return Status<>();
  }));
  return AppRequest{app, id, fmt::format("Rolling back to version {} of {}", chosen->name, app)};
}

Result<AppRequest> scale(Apps& apps, const std::string& app, const ScaleChanges& changes) {
  const AppsReport all = TRY(apps.report());
  const AppReport report = TRY(apps.report_of(all, app));
  for (const auto& [service, count] : changes) {
    if (TRY(find_service(report, service))->phase == ServicePhase::kIdle && count)
      return refuse(fmt::format("{} of {} can't be scaled", service, app),
                    "It is a migration or has a schedule, and each of its runs is one task.");
    const ServiceView& scaled = *TRY(find_service(report, service));
    if (scaled.separate_volumes.empty()) continue;
    if (count > 1U) apps.reporter.caution(compose::separate_copies_warning(service, scaled.separate_volumes));
    if (count > 0U && count < scaled.containers.size())
      apps.reporter.note(service +
                         " keeps its first copies. \"terrace apps volumes\" lists those that are no longer used.");
  }
  std::vector<std::string> words;
  for (const auto& [service, count] : changes)
    words.push_back(service + "=" + (count ? std::to_string(*count) : "file"));
  const std::string id =
      TRY(apps.update_desired(app, apps.new_change("scale", joined(words, " ")), [&](DesiredApp& desired) {
        for (const auto& [service, count] : changes) {
          desired.scales.erase(service);
          if (count) desired.scales[service] = *count;
        }
        return Status<>();
      }));
  return AppRequest{.app = app, .id = id, .verb = "scale"};
}

Result<AppRequest> restart(Apps& apps, const std::string& app, const std::optional<std::string>& service) {
  const AppsReport all = TRY(apps.report());
  const AppReport report = TRY(apps.report_of(all, app));
  if (!all.features.contains(feature::kRestart)) return agent_too_old("a restart");
  const std::vector<std::string> names = TRY(services_to_restart(apps.reporter, report, service));
  const Change change = apps.new_change("restart", joined(names));
  const std::string id = TRY(apps.update_desired(app, change, [&](DesiredApp& desired) -> Status<> {
    if (desired.is_removed) return unknown_app(app);
    for (const std::string& name : names) desired.restarts[name] = change.id.substr(0, 8);
    return {};
  }));
  return AppRequest{app, id, fmt::format("Restarting {} of {}", joined(names), app), "", "restart"};
}

Result<AppRequest> remove_app(Apps& apps, const std::string& app, bool is_approved) {
  const AppsReport all = TRY(apps.report());
  const AppReport report = TRY(apps.report_of(all, app, true));
  const char* returns = " It comes from the repository, which deploys it again when its folder changes there.";
  if (!is_approved)
    TRY(apps.reporter.confirm({"Removal", fmt::format("Do you really want to remove {}?", app),
                               fmt::format("Tasks to stop: {}. Volumes stay on the nodes.{}", report.running(),
                                           report.who == "repository" ? returns : "")}));
  const std::string id = TRY(apps.update_desired(app, apps.new_change("remove"), [](DesiredApp& desired) {
    desired.is_removed = true;
    return Status<>();
  }));
  return AppRequest{app, id};
}

}  // namespace terrace::cluster
