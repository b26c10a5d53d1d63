#include "cluster/apps/apps.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <algorithm>
#include <map>
#include <utility>
#include "base/age.h"
#include "base/json_fields.h"
#include "cluster/account/listed_applications.h"
#include "cluster/data_requests.h"
#include "cluster/health/agent_version.h"
#include "cluster/health/health_facts.h"
#include "cluster/may_change.h"
#include "cluster/parameters.h"
#include "compose/https_label.h"

namespace terrace::cluster {

namespace {

Failure<Error> no_cluster(const Cluster& cluster, const char* advice) {
  return refuse(fmt::format("The account {} has no cluster {}", cluster.aws().account_id, cluster.values.name),
                fmt::format("The bucket {} does not exist. {}", cluster.bucket_name, advice));
}

// Returns the region of the cluster's bucket. It is empty if S3 does not name it.
Result<std::string, aws::ApiError> bucket_region(const Cluster& cluster) {
  const nlohmann::json params{{"Bucket", cluster.bucket_name}};
  const aws::ApiResult head = cluster.loop.run(cluster.aws().client().call("s3", "HeadBucket", params));
  if (head.ok()) return text_at(*head, "BucketRegion");
  if (head.error().status != 403) return Failure{head.error()};
  // HeadBucket is only for callers who may list the whole bucket. A deploy role may not.
  const aws::ApiResult location = cluster.loop.run(cluster.aws().client().call("s3", "GetBucketLocation", params));
  if (!location.ok()) return Failure{location.error()};
  const std::string region = text_at(*location, "LocationConstraint");
  return region.empty() ? std::string("us-east-1") : region;
}

// An application whose record is lost is reported without a request.
std::optional<LastRollout> reported_rollout(const AppReport* app) {
  if (app == nullptr || app->request.empty()) return std::nullopt;
  const AppPhase phase = app->state == AppState::kRemoving     ? AppPhase::kRemoving
                         : !app->is_ended                      ? AppPhase::kDeploying
                         : app->state == AppState::kFailed     ? AppPhase::kFailed
                         : app->state == AppState::kRolledBack ? AppPhase::kRolledBack
                                                               : AppPhase::kRunning;
  return LastRollout{app->request, {app->version, app->scales, app->restarts}, phase};
}

bool has_change(const AppChanges& changes, const std::string& id) {
  const DesiredApp& accepted = changes.accepted;
  return accepted.request == id || (accepted.joined && accepted.joined->earlier.contains(id)) ||
         changes.find_waiting(id) != nullptr || changes.find_dropped(id) != nullptr;
}

}  // namespace

Failure<Error> refused(const AppProblem& problem) {
  if (problem.more.empty()) return refuse(problem.summary, problem.detail);
  return refuse(problem.summary, fmt::format("{}\n\nThe files have {} errors. \"terrace apps check\" lists them all.",
                                             problem.detail, problem.more.size() + 1));
}

Status<> check_cluster_name(const std::string& name) {
  static const RE2 kName("[a-z]([a-z0-9-]{0,30}[a-z0-9])?");
  if (RE2::FullMatch(name, kName)) return {};
  return refuse(fmt::format("Invalid cluster name \"{}\"", name),
                "Set -cluster to the value of cluster_name in cluster.tfvars.");
}

app::TakenAddresses taken_addresses(const Values& values) {
  app::TakenAddresses taken{{{"172.17.0.0/16", "Docker's bridge"}, {"172.18.0.0/16", "docker_gwbridge"}},
                            values.text("os") == "fedora-coreos"};
  for (const char* variable : {"vpc_cidr", "container_network"}) {
    if (const std::string block = values.text(variable); !block.empty()) taken.blocks[block] = variable;
  }
  return taken;
}

const AppReport* find_app(const AppsReport& report, const std::string& app) {
  const auto found = std::ranges::find(report.applications, app, &AppReport::name);
  return found == report.applications.end() ? nullptr : &*found;
}

AppChanges as_reported(AppChanges changes, const AppReport* app) {
  return caught_up(std::move(changes), reported_rollout(app));
}

Status<> require_feature(const AppsReport& report, const char* feature, const std::string& ability) {
  if (report.time.empty() || report.features.contains(feature)) return {};
  return refuse("The cluster's agents can't " + ability, "Nothing was changed. Finish the upgrade, and try again.");
}

Result<const ServiceView*> find_service(const AppReport& app, const std::string& service) {
  const auto found = std::ranges::find(app.services, service, &ServiceView::name);
  if (found == app.services.end()) return unknown_service(app.name, service);
  return &*found;
}

std::vector<std::string> image_volume_warnings(const AppsReport& report, const std::string& app) {
  std::vector<std::string> warnings;
  const AppReport* deployed = find_app(report, app);
  if (deployed == nullptr) return warnings;
  for (const ServiceView& each : deployed->services) {
    if (each.warnings.contains(warning_code::kImageVolume))
      warnings.push_back(each.warnings.at(warning_code::kImageVolume));
  }
  return warnings;
}

Failure<Error> unknown_app(const std::string& app) {
  return refuse("There is no application " + app, "To list the applications, run \"terrace apps\".");
}

Failure<Error> unknown_service(const std::string& app, const std::string& service) {
  return refuse(fmt::format("{} has no service {}", app, service),
                fmt::format("\"terrace apps status {}\" lists them.", app));
}

Result<Apps> Apps::open(Directory& directory, const std::optional<std::string>& name, bool changes) {
  if (name) {
    TRY(check_cluster_name(*name));
    Values values;
    values.name = *name;
    const std::shared_ptr<aws::Backend> backend = TRY(directory.connect_to(values));
    values.region = backend->region();
    Apps apps(directory.open_cluster(*backend, values), directory.reporter, backend);
    TRY(apps.check_bucket());
    if (changes) TRY(require_no_session_lock(directory, apps.cluster));
    return apps;
  }
  if (!is_cluster_directory(directory.files))
    return refuse("Not a cluster directory",
                  "This command needs a cluster. Change to its directory, which has a cluster.tfvars and a "
                  "folder stacks/, or name it with -cluster=NAME.");
  TRY(changes ? may_change(directory) : directory.connect());
  if (directory.values().text("container_network").empty())
    return refuse("Containers are not enabled",
                  "Set container_network in cluster.tfvars, and apply iam, etcd, worker and admiral.");
  return Apps(directory.cluster(), directory.reporter, nullptr);
}

// S3 answers for a bucket of any region, but images, secrets and logs would be looked for in the wrong one.
Status<> Apps::check_bucket() const {
  const Values& values = cluster.values;
  const Result<std::string, aws::ApiError> found = bucket_region(cluster);
  if (found.ok()) {
    const std::string& region = *found;
    if (region.empty() || region == values.region) return {};
    return refuse(fmt::format("The cluster {} is not in {}", values.name, values.region),
                  fmt::format("Set AWS_REGION to {}.", region));
  }
  const char* advice = "Check the name after -cluster, and which credentials are used.";
  if (found.error().status == 404) return no_cluster(cluster, advice);
  if (found.error().status == 403)
    return refuse(fmt::format("These credentials have no access to the cluster {}", values.name),
                  fmt::format("{} may not use the bucket {}. {}", text_at(cluster.aws().caller_identity, "Arn"),
                              cluster.bucket_name, advice));
  return failed("Finding the cluster", found.error());
}

Apps Apps::with_listing(const std::string& app, ListedApp entry) const {
  Apps planned = *this;
  planned.settings_.value().applications[app] = std::move(entry);
  return planned;
}

app::AdmissionFacts Apps::admission_facts(const AppsReport& report) const {
  app::AdmissionFacts facts{.report = &report};
  for (const AppReport& app : report.applications) {
    for (const std::string& host : app.hosts()) facts.host_owners.emplace(compose::host_part(host), app.name);
  }
  if (!settings_) return facts;
  facts.applications = &settings_->applications;
  facts.https = &settings_->https;
  return facts;
}

bool Apps::is_known_as_unlisted(const std::string& app) const {
  return !named_ && std::ranges::count(listed_entries(cluster.values), app, &ListedEntry::name) == 0;
}

std::string Apps::limits_of_caller() const {
  const RE2 role(fmt::format(".*:assumed-role/({}-deploy-([^/]+))/.*", RE2::QuoteMeta(cluster.values.name)));
  std::string name, app;
  if (!RE2::FullMatch(text_at(cluster.aws().caller_identity, "Arn"), role, &name, &app)) return "";
  return fmt::format(
      "The role {} is only for the application {}, and has no access to secrets. Check the application's name, or ask "
      "an operator to run this command.",
      name, app);
}

Failure<Error> Apps::failed(const std::string& action, const Error& error) const {
  if (error.code == Error::kNotFound) {
    const Result<std::string, aws::ApiError> own = bucket_region(cluster);
    if (!own.ok() && own.error().status == 404)
      return no_cluster(cluster, "Unless these are the wrong credentials, create the cluster with \"terrace up\".");
  }
  const std::string limits = error.code == Error::kDenied ? limits_of_caller() : "";
  if (limits.empty()) return {action_failed(action, error)};
  return fail_with(Error::kDenied, action + " is not allowed", limits + "\n\n" + error.message);
}

Failure<Error> Apps::failed(const std::string& action, const aws::ApiError& error) const {
  const Error::Code code = aws::code_of(error);
  if (code == Error::kNotFound || (code == Error::kDenied && !limits_of_caller().empty()))
    return failed(action, advised(error));
  return {request_failed(action, error)};
}

Status<> Apps::run(const std::string& action, Task<Status<>> request) const {
  const Status<> done = cluster.loop.run(std::move(request));
  return done.ok() ? done : failed(action, done.error());
}

Status<> Apps::read_settings() {
  Result<app::StackSettings> read = run("Reading the cluster's settings", app::read_stack_settings(store()));
  if (!read.ok() && read.error().code == Error::kDenied) return {};
  settings_ = TRY(std::move(read));
  return {};
}

Variables Apps::variables(const std::string& app) const {
  const ListedApp* entry = listed(app);
  return app::platform_variables(cluster.values.name, cluster.aws().account_id, cluster.values.region,
                                 entry == nullptr ? "" : entry->bucket);
}

Result<AppsReport> Apps::report() const {
  AppsReport latest =
      TRY(run("Reading the state of the applications", kAppsReport.read(store()))).value.value_or(AppsReport());
  TRY(require_supported_agents(cluster, latest));
  return latest;
}

Result<AppReport> Apps::report_of(const AppsReport& all, const std::string& app, bool may_wait) {
  if (const AppReport* found = find_app(all, app)) return *found;
  // A report that lacks it may be old. Only the request tells whether it exists.
  Result<Stored<AppChanges>> desired = Stored<AppChanges>();
  if (app::check_app_name(app).ok())
    desired = run("Reading the desired state of " + app, kDesiredApp.of(app).read(store()));
  const bool is_damaged = !desired.ok() && desired.error().code == Error::kDamaged;
  has_request_ = desired.ok() && desired->value && !desired->value->expected().is_removed;
  if (may_wait && (has_request_ || is_damaged)) {
    AppReport empty;
    empty.name = app;
    return empty;
  }
  if (!desired.ok() && desired.error().code != Error::kDenied) return Failure{desired.error()};
  if (has_request_ || !desired.ok()) TRY(require_recent(all));
  if (!has_request_) return unknown_app(app);
  return refuse(
      app + " has not been deployed yet",
      "Its operation is stored. " + (all.blocked.empty() ? "The swarm leader has not begun it." : all.blocked));
}

bool Apps::is_recent(const AppsReport& report) const {
  return is_recent_report(report.time, cluster.aws_time());
}

Status<> Apps::require_recent(const AppsReport& report) const {
  if (is_recent(report)) return {};
  std::string detail = report.time.empty() ? "No manager has reported yet. "
                                           : fmt::format("No manager has reported since {}. ", report.time);
  for (const SwarmProblem& each : report.problems) detail += each.message + " ";
  if (has_request_) detail += "Your operation is saved, and runs when a manager is back. ";
  return fail_with(has_request_ ? Error::kTimeout : Error::kOther, "The swarm is not responding",
                   detail + "To see why, run \"terrace status\".");
}

Result<AppChanges> Apps::read_changes(const std::string& app, StoredObject* object) {
  const Record<AppChanges> record = kDesiredApp.of(app);
  const std::string action = "Reading the desired state of " + app;
  const Stored<AppChanges> stored = TRY(run(action, record.read(store(), IfDamaged::kNoValue)));
  if (object != nullptr) *object = stored.object;
  if (stored.value) return *stored.value;

  AppChanges changes;
  const bool is_missing = stored.object.etag.empty();
  const Error loss = is_missing ? record.lost() : record.parse(stored.object.body).error();
  const AppsReport all = TRY(report());
  const AppReport* running = find_app(all, app);
  if (is_missing && running == nullptr) return changes;
  if (!is_recent(all))
    return failed(action, Error(loss.code, loss.message,
                                "No recent report tells what runs. Restore its previous version in S3."));
  if (running != nullptr) {
    changes.accepted = {.request = running->request,
                        .version = running->version,
                        .scales = running->scales,
                        .who = running->who,
                        .restarts = running->restarts,
                        .stopped = running->stopped};
    if (running->maintenance) changes.accepted.maintenance = Maintenance{true, "", *running->maintenance};
  }
  if (!std::exchange(has_made_up_, true))
    reporter.caution(loss.message + ". This command starts from the version and the scales that run.");
  return changes;
}

Result<DesiredApp> Apps::read_desired(const std::string& app) {
  return TRY(read_changes(app)).expected();
}

Change Apps::new_change(const std::string& action, const std::string& detail) const {
  return {cluster.random.uuid(), action, one_line(detail), whole_seconds(cluster.aws_time()), cluster.origin()};
}

Result<std::string> Apps::send_change(const std::string& app, const Change& change, const MakeChange& make) {
  std::string joined_note;
  std::set<std::string> losses;  // this request clears their warnings
  TRY(edit_changes(app, [&](AppChanges& changes, const AppsReport& all) -> Status<> {
    if (has_change(changes, change.id)) return {};  // a write conflicted with its own first attempt
    if (changes.waiting.size() >= kMaxWaitingChanges)
      return refuse(fmt::format("{} has {} changes that wait", app, changes.waiting.size()),
                    "No more fit. To see what they wait for, run \"terrace apps\".");
    const AppReport* reported = find_app(all, app);
    if (const std::optional<LastRollout> last = reported_rollout(reported)) {
      note_outcome(changes, *last);
      for (const ServiceView& service : reported->services) losses.insert(service.volume_loss);
    }
    const DesiredApp before = changes.expected();
    AppChange& next = changes.waiting.emplace_back(TRY(make(before)));
    next.change = change;
    next.sent = request_time(cluster);
    next.change.time = next.sent / 1000;
    const std::optional<JoinedDeploy> joined = changes.expected().joined;
    const PendingRequest earlier = pending_change(app, before);
    joined_note =
        !joined || joined->request != change.id
            ? ""
            : fmt::format("This operation joins {}, from {}, which has not ended. Both take effect or fail together.",
                          earlier.title(), earlier.who);
    return {};
  }));
  for (const std::string& loss : losses) reporter.caution(loss);
  reporter.note(joined_note);
  return change.id;
}

Status<> Apps::edit_changes(const std::string& app, const Edit& edit) {
  constexpr int kAttempts = 5;
  for (int i = 0; i < kAttempts; ++i) {
    StoredObject before;
    Result<AppChanges> read = read_changes(app, &before);
    if (!read.ok() && i > 0)
      return Failure{with_doubt(read.error(), "The operation may be stored, and would then run.")};
    const AppsReport all = TRY(report());
    AppChanges changes = as_reported(TRY(std::move(read)), find_app(all, app));
    TRY(edit(changes, all));
    const Status<> written = send_request(cluster, reporter, Leader::kSwarm, [&] {
      return run("Sending the operation", kDesiredApp.of(app).update(store(), before, changes));
    });
    if (!written.ok() && written.error().code == Error::kConflict) continue;
    TRY(written);
    has_request_ = true;
    return {};
  }
  return fail_with(Error::kConflict, "Failed to send the operation",
                   app + " is being changed by someone else. Try again.");
}

Result<std::vector<Apps::Version>> Apps::versions(const std::string& app, bool names_suffice) const {
  const std::string prefix = kAppVersion.of(app).prefix();
  nlohmann::json params = {{"Bucket", cluster.bucket_name}, {"Prefix", prefix}};
  const nlohmann::json listed = TRY(
      run("Listing the versions of " + app, cluster.aws().client().call_all("s3", "ListObjectsV2", std::move(params))));
  std::vector<Version> versions;
  std::map<std::string, std::string> deployed;  // times by name
  for (const nlohmann::json& each : list_at(listed, "Contents")) {
    const std::string key = each.value("Key", "");
    Version version{key.substr(prefix.size(), key.rfind('.') - prefix.size()), each.value("LastModified", "")};
    // An object is written again when its version is completed.
    Result<std::optional<app::StoredVersion>> read = read_version(app, version.name);
    if (names_suffice && !read.ok() && read.error().code == Error::kDenied) read = std::optional<app::StoredVersion>();
    const std::optional<app::StoredVersion> stored = TRY(std::move(read));
    if (stored) version.has_run = stored->version.has_run;
    versions.push_back(std::move(version));
    deployed[versions.back().name] = stored ? stored->version.time : "";
  }
  // Agents before 0.4.0 may have recorded no success.
  if (std::ranges::none_of(versions, [](const Version& each) { return each.has_run == true; })) {
    for (Version& each : versions) each.has_run.reset();
  }
  std::ranges::sort(versions, std::greater(), [&](const Version& each) { return deployed[each.name] + each.time; });
  return versions;
}

Result<std::optional<app::StoredVersion>> Apps::read_version(const std::string& app, const std::string& name) const {
  if (name.empty()) return std::optional<app::StoredVersion>();
  return run(fmt::format("Reading version {} of {}", name, app), app::read_version(store(), app, name));
}

Result<std::string> Apps::add_version(const std::string& app, const std::string& name, AppVersion version) const {
  version.who = cluster.who;
  version.time = rfc3339(cluster.loop.clock().wall());
  return run("Sending the application", app::add_version(store(), app, name, std::move(version)));
}

std::string Apps::parameter_of(const std::string& app, const std::string& key) const {
  return app::secret_parameter(cluster.values.name, app, key);
}

Result<std::optional<app::SecretValue>> Apps::read_parameter(const std::string& parameter) const {
  return run("Reading " + parameter, app::read_secret(cluster.aws().client(), parameter));
}

Result<std::string> Apps::write_parameter(const std::string& parameter, const std::string& value,
                                          const std::string& description, bool exists) const {
  const uint64_t number =
      TRY(run("Writing " + parameter,
              cluster::write_parameter(cluster.aws(), parameter, value, description, cluster.values.name, exists)));
  // By its number, because somebody else may have written the next one.
  const std::optional<app::SecretValue> written =
      TRY(run("Reading " + parameter, app::read_secret(cluster.aws().client(), parameter, std::to_string(number))));
  if (!written) return failed("Reading " + parameter, Error("it was removed in the meantime"));
  return written->version;
}

}  // namespace terrace::cluster
