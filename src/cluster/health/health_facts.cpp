#include "cluster/health/health_facts.h"

#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "aws/provider/advice.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "node/etcd/documents.h"
#include "node/etcd/snapshots.h"

namespace terrace::cluster {

namespace {

using Part = Unreadable::Part;

int64_t aws_time_s(aws::Backend& backend) {
  return whole_seconds(backend.loop().clock().wall() + backend.client().clock_offset());
}

class FactReader {
 public:
  FactReader(aws::Backend& backend, std::string cluster, std::string bucket)
      : backend_(backend), cluster_(std::move(cluster)), bucket_(std::move(bucket)) {}

  HealthFacts facts;

  // Reads the group of `role`, or all groups if it is empty.
  Task<void> read_nodes(std::string role) {
    Result<std::vector<Group>, aws::ApiError> groups = co_await read_groups(backend_, cluster_, role);
    if (!succeeded(Part::kGroups, groups)) co_return;
    facts.groups = std::move(*groups);
    for (const Group& group : facts.groups) {
      Result<std::vector<ScalingActivity>, aws::ApiError> activities = co_await read_activities(backend_, group.name);
      if (!succeeded(Part::kActivities, activities)) co_return;
      facts.activities[group.role] = std::move(*activities);
    }
  }

  Task<void> read_reports() {
    std::optional<aws::StoredObject> object = co_await read(Part::kEtcd, node::kStatusObject);
    facts.etcd = parsed(Part::kEtcd, object, node::parse_cluster_report);
    facts.etcd_stored_s = stored_s(object);
    // A damaged cluster record is ignored, because the members rewrite it.
    if (facts.has(Part::kEtcd)) object = co_await read(Part::kEtcd, node::kMarkerKey);
    if (Result<node::Marker, std::string> marker = node::parse_marker(object ? object->body : ""))
      facts.marker = std::move(*marker);
    object = co_await read(Part::kMachines, node::kMachinesObject);
    facts.machines = parsed(Part::kMachines, object, node::parse_machines).value_or(std::vector<node::Machine>());
    if (object) facts.machines_stored_s = stored_s(object);
    if (!facts.wants_containers) co_return;
    object = co_await read(Part::kSwarm, node::kAppsStatus);
    facts.swarm = parsed(Part::kSwarm, object, node::parse_apps_report);
    facts.swarm_stored_s = stored_s(object);
  }

  Task<void> read_conditions() {
    Result<std::map<std::string, node::NodeCondition>, aws::ApiError> conditions =
        co_await read_member_conditions(backend_, bucket_);
    if (succeeded(Part::kConditions, conditions)) facts.member_conditions = std::move(*conditions);
  }

  Task<void> read_repairs() {
    const std::optional<aws::StoredObject> object = co_await read(Part::kRepairs, node::kRepairsObject);
    facts.repairs = parsed(Part::kRepairs, object, node::parse_repair_record);
    if (!object && facts.has(Part::kRepairs)) facts.repairs.emplace();
  }

  Task<void> read_images() {
    std::set<std::string> ids;
    for (const Group& group : facts.groups) {
      if (!group.image_id.empty()) ids.insert(group.image_id);
    }
    if (ids.empty()) co_return;
    Result<std::map<std::string, Image>, aws::ApiError> images = co_await published_images(backend_, std::move(ids));
    if (succeeded(Part::kImages, images)) facts.images = std::move(*images);
  }

  Task<void> read_alarms(std::vector<std::string> emails) {
    facts.alarm_emails = std::move(emails);
    if (facts.alarm_emails.empty()) co_return;
    Result<AlarmRecipients, aws::ApiError> recipients = co_await read_alarm_recipients(backend_, cluster_);
    if (succeeded(Part::kAlarms, recipients)) facts.alarm_recipients = std::move(*recipients);
  }

  Task<void> read_https(bool is_wanted) {
    facts.wants_https = is_wanted;
    const Group* workers = facts.group("worker");
    if (workers == nullptr) co_return;
    Result<HttpsTargets, aws::ApiError> targets = co_await read_https_targets(backend_, cluster_, *workers);
    if (succeeded(Part::kHttps, targets)) facts.https_targets = std::move(*targets);
  }

  Task<void> read_snapshots() {
    std::string prefix = node::kSnapshotPrefix;
    Result<std::vector<std::string>, aws::ApiError> keys = co_await aws::list_objects(backend_, bucket_, prefix);
    if (succeeded(Part::kSnapshots, keys)) facts.snapshots = std::move(*keys);
  }

  // Lists the parameter without reading it: it holds the CA's key, which a monitor must not need.
  Task<void> read_ca() {
    nlohmann::json params = nlohmann::json::object();
    nlohmann::json& filter = params["ParameterFilters"][0];
    filter["Key"] = "Name";
    filter["Option"] = "Equals";
    filter["Values"][0] = etcd_ca_parameter(cluster_);
    const aws::ApiResult found = co_await backend_.client().call_all("ssm", "DescribeParameters", std::move(params));
    facts.is_ca_published = succeeded(Part::kCa, found) && !list_at(*found, "Parameters").empty();
  }

 private:
  template <typename T>
  bool succeeded(Part part, const Result<T, aws::ApiError>& result) {
    if (result) return true;
    const aws::ApiError& error = result.error();
    facts.unreadable.push_back({part, aws::with_advice(error), error.status == 401 || error.status == 403});
    return false;
  }

  Task<std::optional<aws::StoredObject>> read(Part part, const char* name) {
    std::string key = name;
    Result<std::optional<aws::StoredObject>, aws::ApiError> object = co_await aws::read_object(backend_, bucket_, key);
    if (!succeeded(part, object)) co_return std::nullopt;
    co_return std::move(*object);
  }

  template <typename T>
  std::optional<T> parsed(Part part, const std::optional<aws::StoredObject>& object,
                          Result<T, std::string> (*parse)(const std::string&)) {
    if (!object) return std::nullopt;
    Result<T, std::string> document = parse(object->body);
    if (document) return std::move(*document);
    facts.unreadable.push_back({part, "The object in the bucket is damaged: " + document.error() + "."});
    return std::nullopt;
  }

  static int64_t stored_s(const std::optional<aws::StoredObject>& object) {
    return whole_seconds(aws::parse_timestamp(object ? object->modified : "").value_or(Duration{0}));
  }

  aws::Backend& backend_;
  std::string cluster_;
  std::string bucket_;
};

}  // namespace

bool is_recent_report(const std::string& time, aws::Backend& backend) {
  const std::optional<Duration> written = aws::parse_timestamp(time);
  return written && aws_time_s(backend) - whole_seconds(*written) <= kReportTimeout_s;
}

bool HealthFacts::has(Unreadable::Part part) const {
  return std::none_of(unreadable.begin(), unreadable.end(), [&](const Unreadable& each) { return each.part == part; });
}

const Group* HealthFacts::group(std::string_view role) const {
  const auto found = std::find_if(groups.begin(), groups.end(), [&](const Group& each) { return each.role == role; });
  return found == groups.end() ? nullptr : &*found;
}

Task<Result<std::map<std::string, node::NodeCondition>, aws::ApiError>> read_member_conditions(aws::Backend& backend,
                                                                                               std::string bucket) {
  const std::string prefix = node::kMemberProblemsPrefix;
  const Result<std::vector<std::string>, aws::ApiError> keys = co_await aws::list_objects(backend, bucket, prefix);
  if (!keys) co_return Failure<aws::ApiError>{keys.error()};
  std::map<std::string, node::NodeCondition> conditions;
  for (const std::string& key : *keys) {
    const std::string instance = key.substr(prefix.size(), key.rfind('.') - prefix.size());
    const Result<std::optional<aws::StoredObject>, aws::ApiError> object =
        co_await aws::read_object(backend, bucket, key);
    if (!object) co_return Failure<aws::ApiError>{object.error()};
    if (object->has_value()) conditions[instance] = node::read_condition(checked_json((*object)->body));
  }
  co_return conditions;
}

Task<HealthFacts> read_node_reports(aws::Backend& backend, const Values& values, std::string bucket,
                                    std::vector<Group> groups) {
  FactReader reader(backend, values.name, std::move(bucket));
  reader.facts.wants_containers = !values.text("container_network").empty();
  reader.facts.groups = std::move(groups);
  co_await reader.read_reports();
  reader.facts.now_s = aws_time_s(backend);
  co_return std::move(reader.facts);
}

Task<HealthFacts> read_health_facts(aws::Backend& backend, const Values& values, std::string bucket,
                                    HealthDepth depth) {
  FactReader reader(backend, values.name, std::move(bucket));
  const bool only_etcd = depth == HealthDepth::kEtcd;
  reader.facts.wants_containers = !only_etcd && !values.text("container_network").empty();
  std::string role = only_etcd ? "etcd" : "";
  co_await reader.read_nodes(std::move(role));
  if (depth != HealthDepth::kFormation && !reader.facts.groups.empty()) {
    if (!only_etcd) co_await reader.read_images();
    co_await reader.read_snapshots();
    co_await reader.read_ca();
    if (!only_etcd) co_await reader.read_repairs();
    if (!only_etcd) co_await reader.read_alarms(values.texts("alarm_emails"));
    if (!only_etcd) co_await reader.read_https(values.flag("public_https"));
  }
  if (!reader.facts.groups.empty()) co_await reader.read_conditions();
  // Read the reports last, so that slow requests do not make them look old.
  co_await reader.read_reports();
  reader.facts.now_s = aws_time_s(backend);
  co_return std::move(reader.facts);
}

}  // namespace terrace::cluster
