#include "cli/commands/apps/apps_access.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/json_fields.h"
#include "cli/run/own_process.h"
#include "cluster/health/health_facts.h"
#include "cluster/parameters.h"
#include "cluster/wake_nodes.h"
#include "node/apps/deploy/deployment.h"

namespace terrace::cli {

namespace {

constexpr int kMaxAttempts = 5;  // to write the desired state while others change it

}  // namespace

bool AppsAccess::read_settings() {
  Result<node::StackSettings> read = context_.loop.run(node::read_stack_settings(store()));
  if (read.ok()) settings_ = std::move(*read);
  return read.ok() || read.error().code == Error::kDenied || refuse("Reading the cluster's settings", read.error());
}

Variables AppsAccess::variables(const std::string& app) {
  const ListedApp* entry = listed(app);
  return node::platform_variables(cluster_.values().name, cluster_.aws().account_id, cluster_.values().region,
                                  entry == nullptr ? "" : entry->bucket);
}

bool AppsAccess::refuse(const std::string& what, const Error& error) {
  fail(what, error);
  return false;
}

bool AppsAccess::refuse_old_agent(const std::string& feature) const {
  return context_.refuse("The agent of the swarm's leader is too old for " + feature,
                         "Run \"terrace upgrade\" and \"terrace up all\", then \"terrace roll etcd\".");
}

int64_t AppsAccess::now() const {
  return whole_seconds(context_.clock.wall());
}

std::optional<AppsReport> AppsAccess::report() {
  const Result<Stored<AppsReport>> stored = context_.loop.run(kAppsReport.read(store()));
  if (stored.ok()) return stored->value.value_or(AppsReport());
  fail("Reading the state of the applications", stored.error());
  return std::nullopt;
}

std::optional<AppReport> AppsAccess::report_of(const std::string& app, bool may_wait) {
  const std::optional<AppsReport> all = report();
  if (!all) return std::nullopt;
  for (const AppReport& each : all->applications) {
    if (each.name == app) return each;
  }
  // A report that lacks it may be old. Only the request tells whether it exists.
  Result<Stored<DesiredApp>> desired = Stored<DesiredApp>();
  if (node::check_app_name(app).ok()) desired = context_.loop.run(kDesiredApp.of(app).read(store()));
  const bool is_damaged = !desired.ok() && desired.error().code == Error::kDamaged;
  const bool waits = desired.ok() && desired->value && !desired->value->is_removed;
  if (may_wait && (waits || is_damaged)) {
    AppReport empty;
    empty.name = app;
    return empty;
  }
  if (!desired.ok() && desired.error().code != Error::kDenied) {
    fail("Reading the desired state of " + app, desired.error());
  } else if (!is_recent(*all) && (waits || !desired.ok())) {
    has_request_ = waits;
    fail_unresponsive(*all, 1);
  } else if (waits) {
    context_.fail(app + " has not been deployed yet",
                  fmt::format("Its request is stored. {}",
                              all->blocked.empty() ? "The swarm leader has not begun it." : all->blocked));
  } else {
    refuse_unknown(app);
  }
  return std::nullopt;
}

bool AppsAccess::refuse_unknown(const std::string& app) const {
  return context_.refuse(fmt::format("There is no application {}", app),
                         "To list the applications, run \"terrace apps\".");
}

bool AppsAccess::is_recent(const AppsReport& report) {
  return cluster::is_recent_report(report.time, aws_time());
}

int AppsAccess::fail_unresponsive(const AppsReport& report, int code) const {
  std::string detail = report.time.empty() ? "No manager has reported yet. "
                                           : fmt::format("No manager has reported since {}. ", report.time);
  for (const std::string& each : report.problems) detail += each + " ";
  if (has_request_) detail += "Your request is saved, and runs when a manager is back. ";
  context_.fail("The swarm is not responding", detail + "To see why, run \"terrace status\".");
  return code;
}

bool AppsAccess::follow_report(const std::string& app, DesiredApp* desired) {
  const std::optional<AppsReport> all = report();
  if (!all) return false;
  for (const AppReport& each : all->applications) {
    if (each.name != app || each.request != desired->request) continue;
    desired->looks_up = false;
    if (each.is_ended && each.state != "failed") desired->migrates = false;
    for (const ServiceView& service : each.services) {
      if (service.volume_loss.empty() || has_warned_) continue;  // the next request clears it
      context_.terminal.print_error(context_.style("[yellow]Warning:[reset] ") + visible(service.volume_loss) + "\n");
    }
    has_warned_ = true;
    if (each.state != "rolled back") continue;
    desired->version = each.version;
    desired->scales = each.scales;
  }
  return true;
}

std::optional<std::string> AppsAccess::update_desired(const std::string& app,
                                                      const std::function<bool(DesiredApp&)>& change) {
  for (int i = 0; i < kMaxAttempts; ++i) {
    DesiredApp desired;
    StoredObject before;
    if (!read_desired(app, &desired, &before)) return std::nullopt;
    if (!follow_report(app, &desired)) return std::nullopt;
    if (desired.is_removed) desired.scales.clear();
    desired.unlists = false;
    if (!change(desired)) return std::nullopt;
    desired.request = context_.random.uuid();
    desired.who = user_at_host();
    desired.time = rfc3339(context_.clock.wall());
    const Status<> written = context_.loop.run(kDesiredApp.of(app).update(store(), before, desired));
    if (!written.ok() && written.error().code != Error::kConflict) {
      fail("Sending the request", written.error());
      return std::nullopt;
    }
    has_request_ = written.ok();
    if (written.ok()) return notify_leader() ? std::optional<std::string>(desired.request) : std::nullopt;
  }
  context_.fail("Failed to send the request", fmt::format("{} is being changed by someone else. Try again.", app));
  return std::nullopt;
}

bool AppsAccess::notify_leader() {
  const Status<> written = context_.loop.run(kAppsNotification.write(store(), {context_.random.uuid()}));
  if (!written.ok()) return refuse("Sending the request", written.error());
  // Once is enough: each notification keeps the leader awake.
  if (!std::exchange(has_woken_, true)) cluster::wake_etcd_nodes(cluster_.opened());
  return true;
}

std::optional<std::vector<AppsAccess::Version>> AppsAccess::versions(const std::string& app) {
  const std::string prefix = kAppVersion.of(app).prefix();
  nlohmann::json params = {{"Bucket", cluster_.bucket("cloudinit")}, {"Prefix", prefix}};
  const aws::ApiResult listed =
      context_.loop.run(cluster_.aws().client().call_all("s3", "ListObjectsV2", std::move(params)));
  if (!listed.ok()) {
    cluster_.fail("Listing the versions of " + app, listed.error());
    return std::nullopt;
  }
  std::vector<Version> versions;
  std::map<std::string, std::string> deployed;  // times by name
  for (const nlohmann::json& each : listed->value("Contents", nlohmann::json::array())) {
    const std::string key = each.value("Key", "");
    Version version{key.substr(prefix.size(), key.rfind('.') - prefix.size()), each.value("LastModified", "")};
    // An object is written again when its version is completed.
    std::optional<node::StoredVersion> stored;
    if (!read_version(app, version.name, &stored)) return std::nullopt;
    if (stored) version.has_run = stored->version.has_run;
    versions.push_back(std::move(version));
    deployed[versions.back().name] = stored ? stored->version.time : "";
  }
  // An older agent does not record its successes.
  if (std::ranges::none_of(versions, [](const Version& each) { return each.has_run == true; })) {
    for (Version& each : versions) each.has_run.reset();
  }
  std::ranges::sort(versions, std::greater(), [&](const Version& each) { return deployed[each.name] + each.time; });
  return versions;
}

bool AppsAccess::read_desired(const std::string& app, DesiredApp* desired, StoredObject* object) {
  const Record<DesiredApp> record = kDesiredApp.of(app);
  const std::string action = "Reading the desired state of " + app;
  const Result<Stored<DesiredApp>> stored = context_.loop.run(record.read(store(), IfDamaged::kNoValue));
  if (!stored.ok()) return refuse(action, stored.error());
  if (object != nullptr) *object = stored->object;
  *desired = stored->value.value_or(DesiredApp());
  if (stored->value) return true;

  const bool is_missing = stored->object.etag.empty();
  const Error loss = is_missing ? record.lost() : record.parse(stored->object.body).error();
  const std::optional<AppsReport> all = report();
  if (!all) return false;
  const auto running = std::ranges::find(all->applications, app, &AppReport::name);
  const bool runs = running != all->applications.end();
  if (is_missing && !runs) return true;
  if (!is_recent(*all))
    return refuse(action,
                  {loss.code, loss.message, "No recent report tells what runs. Restore its previous version in S3."});
  if (runs) {
    desired->version = running->version;
    desired->scales = running->scales;
  }
  if (!std::exchange(has_made_up_, true))
    context_.terminal.print_error(context_.style("[yellow]Warning:[reset] ") + visible(loss.message) +
                                  ". This command starts from the version and the scales that run.\n");
  return true;
}

bool AppsAccess::read_version(const std::string& app, const std::string& name,
                              std::optional<node::StoredVersion>* version) {
  if (name.empty()) return true;
  Result<std::optional<node::StoredVersion>> read = context_.loop.run(node::read_version(store(), app, name));
  if (!read.ok()) return refuse(fmt::format("Reading version {} of {}", name, app), read.error().message);
  *version = std::move(*read);
  return true;
}

bool AppsAccess::read_parameter(const std::string& parameter, std::optional<node::SecretValue>* secret) {
  Result<std::optional<node::SecretValue>> read =
      context_.loop.run(node::read_secret(cluster_.aws().client(), parameter));
  if (!read.ok()) return refuse("Reading " + parameter, read.error());
  *secret = std::move(*read);
  return true;
}

std::optional<std::string> AppsAccess::add_version(const std::string& app, const std::string& name,
                                                   AppVersion version) {
  version.who = user_at_host();
  version.time = rfc3339(context_.clock.wall());
  const Result<std::string> added = context_.loop.run(node::add_version(store(), app, name, std::move(version)));
  if (added.ok()) return *added;
  fail("Sending the application", added.error());
  return std::nullopt;
}

std::optional<std::string> AppsAccess::write_parameter(const std::string& parameter, const std::string& value,
                                                       const std::string& description, bool exists) {
  const Result<uint64_t, aws::ApiError> number = context_.loop.run(
      cluster::write_parameter(cluster_.aws(), parameter, value, description, cluster_.values().name, exists));
  if (!number.ok()) {
    cluster_.fail("Writing " + parameter, number.error());
    return std::nullopt;
  }
  // By its number, because somebody else may have written the next one.
  const Result<std::optional<node::SecretValue>> written =
      context_.loop.run(node::read_secret(cluster_.aws().client(), parameter, std::to_string(*number)));
  if (written.ok() && *written) return (*written)->version;
  fail("Reading " + parameter, written.ok() ? Error("it was removed in the meantime") : written.error().message);
  return std::nullopt;
}

}  // namespace terrace::cli
