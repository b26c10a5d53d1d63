#include "cli/commands/apps/apps_access.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/json_fields.h"
#include "cli/run/own_process.h"
#include "cli/run/wake_nodes.h"
#include "cluster/health/health_facts.h"
#include "cluster/parameters.h"
#include "node/apps/deploy/deployment.h"

namespace terrace::cli {

namespace {

constexpr int kMaxAttempts = 5;  // to write the desired state while others change it

}  // namespace

bool AppsAccess::open(bool changes) {
  if (!cluster_.open(changes)) return false;
  store_.emplace(cluster_.aws().client(), cluster_.bucket("cloudinit"));
  return true;
}

bool AppsAccess::read_settings() {
  Result<node::StackSettings, std::string> read = context_.loop.run(node::read_stack_settings(*store_));
  if (read.ok()) settings_ = std::move(*read);
  return read.ok() || is_denial(read.error()) || refuse("Reading the cluster's settings", read.error());
}

Variables AppsAccess::variables(const std::string& app) {
  const node::ListedApp* entry = listed(app);
  return node::platform_variables(cluster_.values().name, cluster_.aws().account_id, cluster_.values().region,
                                  entry == nullptr ? "" : entry->bucket);
}

bool AppsAccess::refuse(const std::string& what, const std::string& error) {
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

std::optional<node::AppsReport> AppsAccess::report() {
  const Result<std::optional<node::StoredObject>, std::string> object =
      context_.loop.run(store_->get(node::kAppsStatus));
  if (!object.ok()) {
    fail("Reading the state of the applications", object.error());
    return std::nullopt;
  }
  if (!*object) return node::AppsReport{};
  Result<node::AppsReport, std::string> report = node::parse_apps_report((*object)->body);
  if (!report.ok()) {
    fail("Reading the state of the applications", report.error());
    return std::nullopt;
  }
  return std::move(*report);
}

std::optional<node::AppReport> AppsAccess::report_of(const std::string& app) {
  const std::optional<node::AppsReport> all = report();
  if (!all) return std::nullopt;
  for (const node::AppReport& each : all->applications) {
    if (each.name == app) return each;
  }
  refuse_unknown(app);
  return std::nullopt;
}

bool AppsAccess::refuse_unknown(const std::string& app) const {
  return context_.refuse(fmt::format("There is no application {}", app),
                         "To list the applications, run \"terrace apps\".");
}

bool AppsAccess::is_recent(const node::AppsReport& report) {
  return cluster::is_recent_report(report.time, cluster_.aws());
}

int AppsAccess::fail_unresponsive(const node::AppsReport& report, int code) const {
  std::string detail = report.time.empty() ? "No manager has reported yet. "
                                           : fmt::format("No manager has reported since {}. ", report.time);
  for (const std::string& each : report.problems) detail += each + " ";
  if (has_request_) detail += "Your request is saved, and runs when a manager is back. ";
  context_.fail("The swarm is not responding", detail + "To see why, run \"terrace status\".");
  return code;
}

bool AppsAccess::follow_report(const std::string& app, node::DesiredApp* desired) {
  const std::optional<node::AppsReport> all = report();
  if (!all) return false;
  for (const node::AppReport& each : all->applications) {
    if (each.name != app || each.request != desired->request) continue;
    desired->looks_up = false;
    if (each.is_ended && each.state != "failed") desired->migrates = false;
    for (const node::ServiceView& service : each.services) {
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
                                                      const std::function<bool(node::DesiredApp&)>& change) {
  const std::string key = node::desired_app_key(app);
  for (int i = 0; i < kMaxAttempts; ++i) {
    const Result<std::optional<node::StoredObject>, std::string> before = context_.loop.run(store_->get(key));
    node::DesiredApp desired;
    Status<std::string> read;
    if (!before.ok()) {
      read = Failure{before.error()};
    } else if (*before) {
      Result<node::DesiredApp, std::string> parsed = node::parse_desired_app((*before)->body);
      if (parsed.ok()) desired = std::move(*parsed);
    }
    if (!read.ok()) {
      fail("Reading the desired state of " + app, read.error());
      return std::nullopt;
    }
    if (!follow_report(app, &desired)) return std::nullopt;
    if (desired.is_removed) desired.scales.clear();
    if (!change(desired)) return std::nullopt;
    desired.request = context_.random.uuid();
    desired.who = user_at_host();
    desired.time = rfc3339(context_.clock.wall());
    const std::string text = to_text(desired);
    const Result<bool, std::string> written = context_.loop.run(
        *before ? store_->put_if_match(key, text, (*before)->etag) : store_->put_if_absent(key, text));
    if (!written.ok()) {
      fail("Sending the request", written.error());
      return std::nullopt;
    }
    has_request_ = *written;
    if (*written) return notify_leader() ? std::optional<std::string>(desired.request) : std::nullopt;
  }
  context_.fail("Failed to send the request", fmt::format("{} is being changed by someone else. Try again.", app));
  return std::nullopt;
}

bool AppsAccess::notify_leader() {
  const std::string text = json_text(nlohmann::json{{"id", context_.random.uuid()}});
  const Status<std::string> written = context_.loop.run(store_->put(node::kAppsNotification, text));
  if (!written.ok()) return refuse("Sending the request", written.error());
  // Once is enough: each notification keeps the leader awake.
  if (!std::exchange(has_woken_, true)) wake_etcd_nodes(context_, cluster_.aws().client(), cluster_.values().name);
  return true;
}

std::optional<std::vector<AppsAccess::Version>> AppsAccess::versions(const std::string& app) {
  const std::string prefix = node::kAppVersions + app + "/";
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

bool AppsAccess::read_desired(const std::string& app, node::DesiredApp* desired) {
  const Result<std::optional<node::StoredObject>, std::string> object =
      context_.loop.run(store_->get(node::desired_app_key(app)));
  if (!object.ok()) return refuse("Reading the desired state of " + app, object.error());
  Result<node::DesiredApp, std::string> parsed = node::parse_desired_app(*object ? (*object)->body : "");
  if (parsed.ok()) *desired = std::move(*parsed);
  return true;
}

bool AppsAccess::read_version(const std::string& app, const std::string& name,
                              std::optional<node::StoredVersion>* version) {
  if (name.empty()) return true;
  Result<std::optional<node::StoredVersion>, std::string> read =
      context_.loop.run(node::read_version(*store_, app, name));
  if (!read.ok()) return refuse(fmt::format("Reading version {} of {}", name, app), read.error());
  *version = std::move(*read);
  return true;
}

bool AppsAccess::read_parameter(const std::string& parameter, std::optional<node::SecretValue>* secret) {
  Result<std::optional<node::SecretValue>, std::string> read =
      context_.loop.run(node::read_secret(cluster_.aws().client(), parameter));
  if (!read.ok()) return refuse("Reading " + parameter, read.error());
  *secret = std::move(*read);
  return true;
}

std::optional<std::string> AppsAccess::add_version(const std::string& app, const std::string& name,
                                                   node::AppVersion version) {
  version.who = user_at_host();
  version.time = rfc3339(context_.clock.wall());
  const Result<std::string, std::string> added =
      context_.loop.run(node::add_version(*store_, app, name, std::move(version)));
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
  const Result<std::optional<node::SecretValue>, std::string> written =
      context_.loop.run(node::read_secret(cluster_.aws().client(), parameter, std::to_string(*number)));
  if (written.ok() && *written) return (*written)->version;
  fail("Reading " + parameter, written.ok() ? "it was removed in the meantime" : written.error());
  return std::nullopt;
}

}  // namespace terrace::cli
