#include "cli/commands/apps/apps_access.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "cli/run/own_process.h"
#include "cli/run/wake_nodes.h"
#include "cluster/health_facts.h"

namespace terrace::cli {

namespace {

constexpr int kMaxAttempts = 5;  // to write the desired state while others change it

}  // namespace

bool AppsAccess::open(bool changes) {
  if (!cluster_.connect() || (changes && !cluster_.may_change())) return false;
  if (cluster_.values().text("container_network").empty())
    return context_.refuse("Containers are off",
                           "Set container_network in cluster.tfvars, and apply iam, etcd, worker and admiral.");
  store_.emplace(cluster_.aws().client(), cluster_.bucket("cloudinit"));
  return true;
}

bool AppsAccess::refuse(const std::string& what, std::string error) const {
  fail(what, std::move(error));
  return false;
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
  context_.fail(fmt::format("There is no application {}", app), "To list the applications, run \"terrace apps\".");
  return std::nullopt;
}

bool AppsAccess::is_recent(const node::AppsReport& report) {
  return cluster::is_recent_report(report.time, cluster_.aws());
}

int AppsAccess::fail_unresponsive(const node::AppsReport& report, int code) const {
  std::string detail = report.time.empty() ? "No manager has reported yet. "
                                           : fmt::format("No manager has reported since {}. ", report.time);
  for (const std::string& each : report.problems) detail += each + " ";
  if (has_request_) detail += "Your request is saved, and runs when a manager is back. ";
  context_.fail("The swarm does not answer", detail + "To see why, run \"terrace status\".");
  return code;
}

// Resets a version or scale that was rolled back, so that an unrelated change does not request it again.
bool AppsAccess::drop_rolled_back(const std::string& app, node::DesiredApp* desired) {
  const std::optional<node::AppsReport> all = report();
  if (!all) return false;
  for (const node::AppReport& each : all->applications) {
    if (each.name != app || each.request != desired->request || each.state != "rolled back") continue;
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
      fail("Reading the desired state", read.error());
      return std::nullopt;
    }
    if (!drop_rolled_back(app, &desired) || !change(desired)) return std::nullopt;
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
  context_.fail("Failed to send the request", fmt::format("Others keep changing {}. Try again.", app));
  return std::nullopt;
}

bool AppsAccess::notify_leader() {
  const std::string text = nlohmann::json{{"id", context_.random.uuid()}}.dump();
  const Status<std::string> written = context_.loop.run(store_->put(node::kAppsNotification, text));
  if (!written.ok()) return refuse("Sending the request", written.error());
  // Once is enough: each notification keeps the leader awake.
  if (!std::exchange(has_woken_, true)) wake_etcd_nodes(context_, cluster_);
  return true;
}

std::optional<std::vector<AppsAccess::Version>> AppsAccess::versions(const std::string& app) {
  const std::string prefix = node::kAppVersions + app + "/";
  nlohmann::json params = {{"Bucket", cluster_.bucket("cloudinit")}, {"Prefix", prefix}};
  const aws::ApiResult listed =
      context_.loop.run(cluster_.aws().client().call_all("s3", "ListObjectsV2", std::move(params)));
  if (!listed.ok()) {
    cluster_.fail("Listing versions", listed.error());
    return std::nullopt;
  }
  std::vector<Version> versions;
  for (const nlohmann::json& each : listed->value("Contents", nlohmann::json::array())) {
    const std::string key = each.value("Key", "");
    versions.push_back({key.substr(prefix.size(), key.rfind('.') - prefix.size()), each.value("LastModified", "")});
  }
  std::sort(versions.begin(), versions.end(), [](const Version& a, const Version& b) { return a.time > b.time; });
  return versions;
}

}  // namespace terrace::cli
