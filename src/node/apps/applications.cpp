#include "node/apps/applications.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "node/apps/balance.h"
#include "node/apps/parameters.h"
#include "node/apps/placement.h"
#include "node/apps/repository.h"
#include "node/runtime/api_error.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr Duration kBellEvery = std::chrono::seconds(3);
constexpr Duration kListEvery = std::chrono::minutes(1);
constexpr Duration kSettled = std::chrono::minutes(1);
constexpr Duration kPublishEvery = std::chrono::seconds(30);
// By then every node's copy of the repository is as new as the one that was deployed from before.
constexpr Duration kCopiesAgree = std::chrono::minutes(2);

std::string base_name(const std::string& key) {
  const size_t slash = key.rfind('/') + 1;
  return key.substr(slash, key.rfind('.') - slash);
}

// Nodes that are away, as sentences.
std::vector<std::string> absent_nodes(const Json& nodes) {
  std::vector<std::string> sentences;
  for (const Json& node : nodes) {
    const Json& manager = object_at(node, "ManagerStatus");
    const std::string instance = instance_of_node(node);
    const std::string name = instance.empty() ? text_at(object_at(node, "Description"), "Hostname") : instance;
    const bool is_lost = !manager.empty() && text_at(manager, "Reachability") != "reachable";
    if (is_lost || text_at(object_at(node, "Status"), "State") != "ready")
      sentences.push_back(node_down_text(name, !manager.empty()));
  }
  return sentences;
}

}  // namespace

Applications::Applications(const Parts& parts)
    : parts_(parts),
      deployment_({parts.files, parts.client, parts.store, parts.docker, parts.settings,
                   join_path(parts.root, "run/terrace/apps")}),
      workers_(parts.client, parts.clock, parts.settings.cluster + "-worker", parts.log) {}

std::string Applications::endpoint() const {
  return client_endpoint(parts_.settings.address);
}

int64_t Applications::now() const {
  return std::chrono::duration_cast<std::chrono::seconds>(parts_.clock.wall()).count();
}

void Applications::forget() {
  led_since_ = parts_.clock.monotonic();
  bell_read_.reset();
  listed_.reset();
  repository_read_.reset();
  published_.reset();
  wanted_.clear();
  stamps_.clear();
}

Task<void> Applications::reconcile(bool first) {
  if (first) forget();
  const Status<std::string> asked = co_await catch_exceptions(read_wanted());
  warnings_.check("reading the desired state", asked);
  const Status<std::string> followed = co_await catch_exceptions(follow_repository());
  warnings_.check("the applications of the repository", followed);
  const Status<std::string> looked = co_await catch_exceptions(look());
  warnings_.check("checking the services", looked);
  if (looked.ok() && listed_) {
    const Status<std::string> done = co_await catch_exceptions(take_step());
    warnings_.check("the applications", done);
    const Status<std::string> balanced = co_await catch_exceptions(balance());
    warnings_.check("rebalancing tasks", balanced);
    const Status<std::string> sized = co_await catch_exceptions(workers_.reconcile(docker_));
    warnings_.check("the size of the worker group", sized);
    const Status<std::string> told = co_await catch_exceptions(publish());
    warnings_.check("publishing the applications' state", told);
  }
}

Task<Status<std::string>> Applications::read_wanted() {
  const Duration time = parts_.clock.monotonic();
  if (bell_read_ && time - *bell_read_ < kBellEvery) co_return Status<std::string>();
  bell_read_ = time;
  const std::string bell_key = kAppsBell;
  const Result<std::optional<StoredObject>, std::string> bell = co_await parts_.store.get(bell_key);
  if (!bell.ok()) co_return Failure{bell.error()};
  const std::string rung = *bell ? (*bell)->content : "";
  if (listed_ && rung == bell_ && time - *listed_ < kListEvery) co_return Status<std::string>();
  const std::string prefix = kDesiredApps;
  const Result<std::vector<std::string>, std::string> keys = co_await parts_.store.list_keys(prefix);
  if (!keys.ok()) co_return Failure{keys.error()};
  std::map<std::string, WantedApp> wanted;
  for (const std::string& key : *keys) {
    const Result<std::optional<StoredObject>, std::string> object = co_await parts_.store.get(key);
    if (!object.ok()) co_return Failure{object.error()};
    if (!*object || !check_app_name(base_name(key)).ok()) continue;
    const Result<WantedApp, std::string> app = parse_wanted_app((*object)->content);
    warnings_.check(key, app.ok() ? Status<std::string>() : Failure{app.error()});
    if (app.ok()) wanted[base_name(key)] = *app;
  }
  wanted_ = std::move(wanted);
  const Status<std::string> stamped = co_await read_stamps_now();
  if (!stamped.ok()) co_return Failure{stamped.error()};
  bell_ = rung;
  listed_ = time;
  if (!is_answering_) {
    is_answering_ = true;
    parts_.loop.spawn(log_exceptions(parts_.log, answer_logs()));
  }
  co_return Status<std::string>();
}

Task<Status<std::string>> Applications::read_stamps_now() {
  std::map<std::string, Stamps> secret_versions;
  const std::map<std::string, Known> records = records_;
  for (const auto& [app, known] : records) {
    std::set<std::string> keys;
    for (const auto& [key, secret_version] : known.record.secrets) keys.insert(key);
    if (keys.empty()) continue;
    Result<Stamps, std::string> read =
        co_await read_stamps(parts_.client, parts_.settings.cluster, app, std::move(keys));
    if (!read.ok()) co_return Failure{read.error()};
    secret_versions[app] = std::move(*read);
  }
  stamps_ = std::move(secret_versions);
  co_return Status<std::string>();
}

Task<Status<std::string>> Applications::follow_repository() {
  const Duration time = parts_.clock.monotonic();
  const bool is_due = !repository_read_ || time - *repository_read_ >= kListEvery;
  if (parts_.settings.apps.empty() || !listed_ || !is_due) co_return Status<std::string>();
  repository_read_ = time;
  const Settings& settings = parts_.settings;
  const RepositoryView view = read_repository(parts_.files, join_path(parts_.root, "var/lib/apps"),
                                              platform_variables(settings.cluster, settings.account, settings.region));
  repository_problems_ = view.problems;
  const std::vector<RepositoryChange> changes =
      changes_of(view, wanted_, time - led_since_ >= kCopiesAgree, &repository_problems_);
  for (const RepositoryChange& each : changes) {
    const std::string when = rfc3339(parts_.clock.wall());
    if (!each.files.empty()) {
      const std::string key = version_key(each.name, each.wanted.version);
      const std::string text = to_text(AppVersion{each.files, each.wanted.who, when});
      const Status<std::string> put = co_await parts_.store.put(key, text);
      if (!put.ok()) co_return Failure{put.error()};
    }
    WantedApp wanted = each.wanted;
    wanted.time = when;
    const std::string key = wanted_key(each.name);
    const std::string text = to_text(wanted);
    const Status<std::string> put = co_await parts_.store.put(key, text);
    if (!put.ok()) co_return Failure{put.error()};
    wanted_[each.name] = std::move(wanted);
  }
  co_return Status<std::string>();
}

Task<Status<std::string>> Applications::look() {
  DockerView docker;
  const std::pair<const char*, Json*> lists[] = {
      {"/services", &docker.services}, {"/tasks", &docker.tasks}, {"/nodes", &docker.nodes}};
  for (const auto& [path, list] : lists) {
    const std::string from = path;
    DockerEngine::Response response = co_await parts_.docker.get(from);
    if (!response.ok()) co_return Failure{response.error().message};
    *list = std::move(*response);
  }
  const std::string prefix = kAppRecords;
  const Result<std::vector<KeyValue>, std::string> stored = co_await parts_.etcd.list(endpoint(), prefix);
  if (!stored.ok()) co_return Failure{stored.error()};
  std::map<std::string, Known> records;
  for (const KeyValue& each : *stored) {
    const std::string app = each.key.substr(prefix.size());
    const Result<AppRecord, std::string> record = parse_app_record(each.value);
    if (record.ok()) records[app] = {*record, each.mod_revision};
    warnings_.check("the record of " + app, record.ok() ? Status<std::string>() : Failure{record.error()});
  }
  docker_ = std::move(docker);
  records_ = std::move(records);
  services_ = applications_in(docker_, parts_.clock.wall());
  follow_nodes();
  co_return Status<std::string>();
}

// The alarm of one of its services that has gone off since its version was deployed.
Task<std::string> Applications::alarm_of(std::string app) {
  const auto known = records_.find(app);
  if (known == records_.end() || known->second.record.phase != AppPhase::kDeploying) co_return std::string();
  Json names = Json::array();
  for (const ServiceView& each : services_[app]) {
    if (!each.alarm.empty()) names.push_back(each.alarm);
  }
  if (names.empty()) co_return std::string();
  const Duration since = std::chrono::seconds(known->second.record.since);
  Json params{{"AlarmNames", std::move(names)}, {"StateValue", "ALARM"}};
  const std::string service = "cloudwatch";
  const std::string operation = "DescribeAlarms";
  const aws::ApiResult response = co_await parts_.client.call_all(service, operation, std::move(params));
  warnings_.check("alarms", response.ok() ? Status<std::string>() : Failure{error_message(response.error())});
  if (!response.ok()) co_return std::string();
  for (const char* kind : {"MetricAlarms", "CompositeAlarms"}) {
    for (const Json& each : list_at(*response, kind)) {
      const std::optional<Duration> changed = aws::parse_timestamp(text_at(each, "StateUpdatedTimestamp"));
      if (changed && *changed >= since) co_return text_at(each, "AlarmName");
    }
  }
  co_return std::string();
}

Task<Status<std::string>> Applications::take_step() {
  if (!working_on_.empty()) co_return Status<std::string>();
  std::vector<std::string> names;
  for (const auto& [app, wanted] : wanted_) names.push_back(app);
  std::rotate(names.begin(), std::upper_bound(names.begin(), names.end(), turn_), names.end());
  for (const std::string& app : names) {
    AppView view;
    view.wanted = wanted_[app];
    view.services = services_[app];
    view.now = now();
    const auto known = records_.find(app);
    if (known != records_.end()) {
      view.record = known->second.record;
      const auto secret_versions = stamps_.find(app);
      view.secrets = secret_versions == stamps_.end() ? view.record->secrets : secret_versions->second;
    }
    view.alarm = co_await alarm_of(app);
    AppStep step = next_step(view);
    if (step.move != AppMove::kNothing) co_return co_await carry_out(app, std::move(step));
  }
  co_return Status<std::string>();
}

Task<Status<std::string>> Applications::carry_out(std::string app, AppStep step) {
  const AppRecord record = step.next;
  const auto known = records_.find(app);
  if (known == records_.end() || known->second.record != record) {
    const std::string about = record.why.empty() ? "" : ": " + record.why;
    parts_.log.write(LogLevel::kInfo,
                     fmt::format("{} {}: {}{}", app, record.target.version, to_string(record.phase), about));
    const Status<std::string> written = co_await write(app, record);
    if (!written.ok()) co_return written;
  }
  if (step.move == AppMove::kWriteRecord && record.phase != AppPhase::kRunning) co_return Status<std::string>();
  working_on_ = turn_ = app;
  Task<void> work;
  if (step.move == AppMove::kDeploy) work = deploy(app, record);
  if (step.move == AppMove::kWriteRecord) work = prune(app);
  if (step.move == AppMove::kRemove) work = remove(app);
  if (step.move == AppMove::kDeleteRecord) work = drop(app);
  parts_.loop.spawn(finish(std::move(work)));
  co_return Status<std::string>();
}

Task<void> Applications::finish(Task<void> work) {
  co_await log_exceptions(parts_.log, std::move(work));
  working_on_.clear();
}

// Where another node leads by now, its record stays.
Task<Status<std::string>> Applications::write(std::string app, AppRecord record) {
  const std::string key = kAppRecords + app;
  const std::string text = to_text(record);
  const auto known = records_.find(app);
  const uint64_t revision = known == records_.end() ? 0 : known->second.revision;
  const Result<bool, std::string> put = co_await parts_.etcd.put_if(endpoint(), key, text, 0, revision);
  if (!put.ok()) co_return Failure{put.error()};
  if (!*put) co_return Failure{"another node has changed the record of " + app};
  const Result<std::vector<KeyValue>, std::string> now_there = co_await parts_.etcd.list(endpoint(), key);
  if (!now_there.ok()) co_return Failure{now_there.error()};
  for (const KeyValue& each : *now_there) {
    if (each.key != key || each.value != text) continue;
    records_[app] = {std::move(record), each.mod_revision};
    break;
  }
  co_return Status<std::string>();
}

Task<void> Applications::deploy(std::string app, AppRecord record) {
  const Result<AppRecord, DeploymentError> deployed = co_await deployment_.deploy(app, record);
  if (!deployed.ok() && deployed.error().is_retryable) {
    warnings_.check("deploying " + app, Failure{deployed.error().why + "; retrying"});
    co_return;
  }
  const AppRecord next = deployed.ok() ? *deployed : step_after_failure(record, deployed.error().why, now()).next;
  if (deployed.ok()) stamps_[app] = next.secrets;
  const Status<std::string> written = co_await write(app, next);
  warnings_.check("deploying " + app, written);
}

Task<void> Applications::remove(std::string app) {
  const Status<std::string> removed = co_await deployment_.remove(app);
  warnings_.check("removing " + app, removed);
}

Task<void> Applications::prune(std::string app) {
  const Status<std::string> tidied = co_await deployment_.prune(app);
  warnings_.check("removing what " + app + " used before", tidied);
  AppRecord record = records_[app].record;
  const Status<std::string> trimmed = co_await deployment_.prune_versions(app, std::move(record));
  warnings_.check("removing old versions of " + app, trimmed);
}

// Its services are gone. Its versions stay in the bucket: a rollback brings it back.
Task<void> Applications::drop(std::string app) {
  const Status<std::string> networks = co_await deployment_.remove(app);
  warnings_.check("removing " + app, networks);
  if (!networks.ok()) co_return;
  const std::string record = kAppRecords + app;
  const Status<std::string> forgotten = co_await parts_.etcd.erase(endpoint(), record);
  warnings_.check("removing " + app, forgotten);
}

void Applications::follow_nodes() {
  std::map<std::string, Duration> nodes;
  for (const Json& node : docker_.nodes) {
    const std::string id = text_at(node, "ID");
    if (is_schedulable(node)) nodes[id] = nodes_.contains(id) ? nodes_[id] : parts_.clock.monotonic();
  }
  nodes_ = std::move(nodes);
}

// One service at a time, and none while an application is being deployed.
Task<Status<std::string>> Applications::balance() {
  const bool is_busy = !working_on_.empty() || std::any_of(records_.begin(), records_.end(), [](const auto& each) {
    const AppPhase phase = each.second.record.phase;
    return phase == AppPhase::kDeploying || phase == AppPhase::kRollingBack || phase == AppPhase::kRemoving;
  });
  const bool is_updating = std::any_of(docker_.services.begin(), docker_.services.end(), [](const Json& service) {
    return text_at(object_at(service, "UpdateStatus"), "State") == "updating";
  });
  if (is_busy || is_updating) co_return Status<std::string>();
  const std::function<bool(const std::string&)> is_settled = [this](const std::string& node) {
    return parts_.clock.monotonic() - nodes_[node] >= kSettled;
  };
  const std::function<bool(const std::string&, const std::string&)> was_tried = [this](const std::string& service,
                                                                                       const std::string& node) {
    return placed_.contains({service, node});
  };
  const std::optional<BalanceStep> step = next_balance_step(docker_, is_settled, was_tried);
  if (!step) co_return Status<std::string>();
  placed_.insert({step->service, step->node});
  parts_.log.write(LogLevel::kInfo, step->name + " is being rebalanced, because a node has no tasks");
  std::string path = step->path;
  Json spec = step->spec;
  const DockerEngine::Response updated = co_await parts_.docker.post(std::move(path), std::move(spec));
  if (!updated.ok()) co_return Failure{updated.error().message};
  co_return Status<std::string>();
}

AppsReport Applications::report() const {
  AppsReport report;
  for (const auto& [app, wanted] : wanted_) {
    const auto known = records_.find(app);
    const auto services = services_.find(app);
    if (known == records_.end()) continue;
    report.applications.push_back(
        report_of(app, wanted, known->second.record,
                  services == services_.end() ? std::vector<ServiceView>() : services->second));
  }
  report.instances = instances_with_tasks(docker_);
  report.problems = absent_nodes(docker_.nodes);
  report.problems.insert(report.problems.end(), repository_problems_.begin(), repository_problems_.end());
  if (!workers_.last_change().empty()) report.problems.push_back(workers_.last_change());
  return report;
}

Task<Status<std::string>> Applications::publish() {
  AppsReport current = report();
  const std::string content = to_text(current);
  const Duration time = parts_.clock.monotonic();
  if (published_ && content == published_text_ && time - *published_ < kPublishEvery) co_return Status<std::string>();
  current.time = rfc3339(parts_.clock.wall());
  const std::string key = kAppsStatus;
  const std::string text = to_text(current);
  const Status<std::string> put = co_await parts_.store.put(key, text);
  if (!put.ok()) co_return put;
  published_ = time;
  published_text_ = content;
  co_return Status<std::string>();
}

}  // namespace terrace::node
