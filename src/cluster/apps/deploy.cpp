#include "cluster/apps/deploy.h"

#include <fmt/format.h>
#include <algorithm>
#include <ranges>
#include "app/render/masking.h"
#include "app/volumes/replicas.h"
#include "base/text.h"
#include "cluster/apps/timeline.h"

namespace terrace::cluster {

namespace {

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
                  app::complete_version(apps.store(), plan.app.name, plan.running_name, plan.running->stored));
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

Apps::MakeChange unless_removed(const std::string& app, const AppChange& change) {
  return [=](const DesiredApp& expected) -> Result<AppChange> {
    if (!expected.is_removed) return change;
    const PendingRequest removal = pending_change(app, expected);
    return refuse(
        fmt::format("{} has asked for {} of {}", removal.who, removal.title(), app),
        fmt::format("Nothing was changed. If that still waits, \"{}\" cancels it.", removal.cancel_command()));
  };
}

// It would succeed with empty volumes and a new database.
Status<> check_not_purged(const AppsReport& report, const std::string& app) {
  if (find_app(report, app) != nullptr) return {};
  const std::vector<DataJobReport> jobs = report.data.value_or(DataReport()).jobs;
  for (const DataJobReport& job : std::views::reverse(jobs)) {
    if (job.app == app && job.kind == DataJobKind::kRestore) break;
    if (job.app != app || job.kind != DataJobKind::kPurge) continue;
    if (!job.backup.empty())
      return refuse(fmt::format("The data of {} is deleted", app),
                    fmt::format("To get it back with its data, run \"terrace apps restore {} {}\".", app, job.backup));
    if (job.state == DataJobState::kActive)
      return refuse(fmt::format("The data of {} is being deleted", app),
                    fmt::format("To keep it, first run \"terrace apps cancel {} {}\".", app, job.id));
  }
  return {};
}

bool keeps_running(const ServiceView& service) {
  return service.phase != ServicePhase::kIdle && service.phase != ServicePhase::kDone && service.desired > 0;
}

Result<std::vector<std::string>> services_to_restart(Reporter& reporter, const AppReport& app,
                                                     const std::optional<std::string>& name) {
  if (name) {
    const ServiceView& service = *TRY(find_service(app, *name));
    if (app.stopped.contains(*name))
      return refuse(fmt::format("{} of {} is stopped", *name, app.name),
                    fmt::format("To start it, run \"terrace apps start {} {}\".", app.name, *name));
    if (keeps_running(service) || service.phase == ServicePhase::kDone) return std::vector{*name};
    return refuse(
        fmt::format("{} of {} has no task to restart", *name, app.name),
        fmt::format(
            "It is a migration, has a schedule or has no replicas. To run it now, run \"terrace apps run {} {}\".",
            app.name, *name));
  }
  std::vector<std::string> names;
  for (const ServiceView& each : app.services) {
    if (each.phase == ServicePhase::kDone)
      reporter.note(
          fmt::format("{0} is done. To start it again, run \"terrace apps restart {1} {0}\".", each.name, app.name));
    if (!keeps_running(each)) continue;
    if (!each.has_volumes) names.push_back(each.name);
    if (each.has_volumes)
      reporter.note(
          fmt::format("{0} is left running, because it has a local volume and must stop before it starts. To "
                      "restart it, run \"terrace apps restart {1} {0}\".",
                      each.name, app.name));
  }
  if (!names.empty()) return names;
  if (app.state == AppState::kStopped)
    return refuse(app.name + " is stopped", fmt::format("To start it, run \"terrace apps start {}\".", app.name));
  return refuse("No service of " + app.name + " was restarted",
                fmt::format("\"terrace apps status {}\" lists its services.", app.name));
}

// Returns the warnings of separate copies, by service. The swarm leader checks the version that the scale meets.
Result<std::map<std::string, std::string>> check_scaled_volumes(const Apps& apps, const AppReport& app,
                                                                const ScaleChanges& changes) {
  const std::optional<DeployedVersion> running = TRY(read_deployed(apps, app.name, app.version));
  if (!running) return std::map<std::string, std::string>();
  Scales scales = app.scales;
  for (const auto& [service, count] : changes) {
    scales.erase(service);
    if (count) scales[service] = *count;
  }
  TRY(checked(app::check_sharing(app.name, running->composition, scales, {})));
  return app::separate_copies_warnings(app.name, running->composition, scales);
}

}  // namespace

Status<> check_not_half_restored(const AppsReport& all, const std::string& app, const std::string& harm) {
  const AppReport* report = find_app(all, app);
  if (report == nullptr || report->stop != StopCause::kHalfRestored) return {};
  return refuse(
      app + " is stopped after a failed restore",
      fmt::format("Its data is half replaced, and this command would {}. First run \"{}\".", harm, report->undo));
}

Result<AppRequest> request_deploy(Apps& apps, DeployPlan& plan, const std::string& commit) {
  const LocalApp& app = plan.app;
  AppVersion version{app.package.files, "", "", app.package.sources};
  version.passwords = app::passwords_to_store(app.package.composition, app.package.passwords);
  TRY(plan.choice.record_over(plan.desired));  // before any secret is stored
  TRY(keep_running_secrets(apps, plan));
  version.secrets = TRY(store_secrets(apps, plan));
  if (!version.secrets.empty()) version.sent_secrets = version.secrets;
  const std::string name = TRY(apps.add_version(app.name, app.version, std::move(version)));
  Change change = apps.new_change("deploy");
  change.origin.commit = commit;
  const std::string id = TRY(apps.send_change(app.name, change, [&](const DesiredApp& expected) -> Result<AppChange> {
    TRY(may_deploy(app.name, expected));
    std::optional<ProjectOrigin> project = TRY(plan.choice.record_over(expected));
    NewVersion next{name, true, true, plan.unlists, std::move(project), plan.remarks};
    if (!plan.has_old_leader()) {
      next.pull = plan.pull;
      next.removed_version = expected.is_removed ? expected.version : "";
    }
    return AppChange{.version = std::move(next)};
  }));
  if (plan.awaits_database)
    apps.reporter.note(
        fmt::format("The deploy waits until the cluster has created the database, and stored its secret {}.",
                    app::kDatabaseSecret));
  const std::string from = app.package.sources.size() > 1 ? ", from " + joined(app.package.sources) : "";
  return AppRequest{app.name, id, fmt::format("Deploying {}, version {}{}", app.name, name, from)};
}

Result<AppRequest> roll_back(Apps& apps, const std::string& app, std::optional<std::string> version) {
  if (version && version->starts_with('v')) version = TRY(version_of_entry(apps, app, *version));
  const AppsReport report = TRY(apps.report());
  const std::vector<Apps::Version> versions = TRY(apps.versions(app));
  if (versions.empty()) return unknown_app(app);
  TRY(check_not_half_restored(report, app));
  TRY(check_not_purged(report, app));
  const AppReport current = find_app(report, app) != nullptr ? *find_app(report, app) : AppReport();
  auto chosen = std::ranges::find_if(versions, [&](const Apps::Version& each) {
    return version ? each.name.starts_with(*version) : each.name == current.version;
  });
  const auto is_named = [&](const Apps::Version& each) { return version && each.name.starts_with(*version); };
  if (std::ranges::count_if(versions, is_named) > 1)
    return refuse(fmt::format("Several versions of {} begin with {}", app, *version),
                  fmt::format("Give more of its name. To list the versions, run \"terrace apps status {}\".", app));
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
  const std::string id = TRY(apps.send_change(app, apps.new_change("rollback"), [&](const DesiredApp&) {
    return AppChange{.version = NewVersion{.name = chosen->name, .migrates = !is_good(*chosen)}};
  }));
  return AppRequest{app, id, fmt::format("Rolling back to version {} of {}", chosen->name, app)};
}

Result<AppRequest> scale(Apps& apps, const std::string& app, const ScaleChanges& changes, Consent consent) {
  const AppsReport all = TRY(apps.report());
  const AppReport report = TRY(apps.report_of(all, app));
  TRY(check_not_half_restored(all, app));
  for (const auto& [service, count] : changes) {
    if (TRY(find_service(report, service))->phase == ServicePhase::kIdle && count)
      return refuse(fmt::format("{} of {} can't be scaled", service, app),
                    "It is a migration or has a schedule, and each of its runs is one task.");
  }
  const std::map<std::string, std::string> warnings = TRY(check_scaled_volumes(apps, report, changes));
  for (const auto& [service, count] : changes) {
    const ServiceView& scaled = *TRY(find_service(report, service));
    if (warnings.contains(service)) apps.reporter.caution(warnings.at(service));
    if (warnings.contains(service) && count > std::max<uint64_t>(scaled.desired, 1))
      TRY(consent.ask(apps.reporter, {"Scale", fmt::format("Do you really want to scale {} to {}?", service, *count),
                                      "A task on another node starts with an empty copy, and gets requests."}));
    if (!scaled.separate_volumes.empty() && count > 0U && count < scaled.containers.size())
      apps.reporter.note(service +
                         " keeps its first copies. \"terrace apps volumes\" lists those that are no longer used.");
  }
  std::vector<std::string> words;
  AppChange change;
  for (const auto& [service, count] : changes) {
    words.push_back(service + "=" + (count ? std::to_string(*count) : "file"));
    if (count) change.scales[service] = *count;
    if (!count) change.unscaled.insert(service);
  }
  const std::string id =
      TRY(apps.send_change(app, apps.new_change("scale", joined(words, " ")), unless_removed(app, change)));
  return AppRequest{.app = app, .id = id, .verb = "scale"};
}

Result<AppRequest> restart(Apps& apps, const std::string& app, const std::optional<std::string>& service) {
  const AppsReport all = TRY(apps.report());
  const AppReport report = TRY(apps.report_of(all, app));
  TRY(check_not_half_restored(all, app));
  const std::vector<std::string> names = TRY(services_to_restart(apps.reporter, report, service));
  const Change restart = apps.new_change("restart", joined(names));
  AppChange change;
  for (const std::string& name : names) change.restarts[name] = restart.id.substr(0, 8);
  const std::string id = TRY(apps.send_change(app, restart, unless_removed(app, change)));
  return AppRequest{app, id, fmt::format("Restarting {} of {}", joined(names), app), {}, "restart"};
}

Result<AppRequest> stop_or_start(Apps& apps, const std::string& app, const StopOrStart& change) {
  const AppsReport all = TRY(apps.report());
  const AppReport report = TRY(apps.report_of(all, app));
  TRY(require_feature(all, kStopFeature, "stop and start services"));
  TRY(check_not_half_restored(all, app, change.stops ? "change it" : "start it"));
  const std::string verb = change.stops ? "stop" : "start";
  for (const std::string& name : change.services) {
    // A later version may lack a service that is still listed as stopped.
    if (!change.stops && !report.stopped.is_all && report.stopped.contains(name)) continue;
    const ServiceView& service = *TRY(find_service(report, name));
    if (service.phase == ServicePhase::kIdle && service.schedule.empty())
      return refuse(fmt::format("{} of {} is a migration", name, app),
                    fmt::format("It runs only in a deploy, so there is nothing to {}. Leave it out.", verb));
  }
  const std::string names = joined({change.services.begin(), change.services.end()});
  const std::string id =
      TRY(apps.send_change(app, apps.new_change(verb, names), unless_removed(app, {.stop = change})));
  return AppRequest{
      app,
      id,
      fmt::format("{} {}{}", change.stops ? "Stopping" : "Starting", names.empty() ? "" : names + " of ", app),
      {},
      verb};
}

Result<AppRequest> remove_app(Apps& apps, const std::string& app, Consent consent) {
  const AppsReport all = TRY(apps.report());
  const AppReport report = TRY(apps.report_of(all, app, true));
  const char* returns = " It comes from the repository, which deploys it again when its folder changes there.";
  TRY(consent.ask(apps.reporter, {"Removal", fmt::format("Do you really want to remove {}?", app),
                                  fmt::format("Tasks to stop: {}. Volumes stay on the nodes.{}", report.running(),
                                              report.who == "repository" ? returns : "")}));
  const std::string id = TRY(
      apps.send_change(app, apps.new_change("remove"), [](const DesiredApp&) { return AppChange{.removes = true}; }));
  return AppRequest{app, id};
}

}  // namespace terrace::cluster
