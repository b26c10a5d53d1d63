#include "cluster/health/health_facts.h"

#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

#include "aws/provider/advice.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cluster/cluster.h"
#include "cluster/health/record_checks.h"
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
      : backend_(backend), cluster_(std::move(cluster)), bucket_(backend.client(), std::move(bucket), advised) {}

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
    const Stored<ClusterReport> etcd = co_await read(Part::kEtcd, kEtcdReport);
    facts.etcd = etcd.value;
    facts.etcd_stored_s = stored_s(etcd.object);
    if (facts.has(Part::kEtcd)) {
      // The report tells more than a damaged marker. check_records() names it.
      const Stored<Marker> marker = co_await read(Part::kEtcd, kMarker, IfDamaged::kNoValue);
      facts.marker = marker.value;
    }
    const Stored<Machines> machines = co_await read(Part::kMachines, kMachines);
    facts.machines = machines.value.value_or(Machines());
    if (machines.value) facts.machines_stored_s = stored_s(machines.object);
    if (!facts.wants_containers) co_return;
    const Stored<AppsReport> swarm = co_await read(Part::kSwarm, kAppsReport);
    facts.swarm = swarm.value;
    facts.swarm_stored_s = stored_s(swarm.object);
  }

  // check_records() names one that can't be read.
  Task<void> read_recovery() {
    const Result<Stored<EtcdRecovery>> stored = co_await kEtcdRecovery.read(bucket_);
    facts.recovery.reset();
    if (stored.ok()) facts.recovery = stored->value.value_or(EtcdRecovery());
  }

  Task<void> read_conditions() {
    Result<std::map<std::string, NodeCondition>> conditions = co_await read_member_conditions(bucket_);
    if (succeeded(Part::kConditions, conditions)) facts.member_conditions = std::move(*conditions);
  }

  Task<void> read_repairs() {
    const Stored<RepairRecord> repairs = co_await read(Part::kRepairs, kRepairs);
    if (facts.has(Part::kRepairs)) facts.repairs = repairs.value.value_or(RepairRecord());
  }

  // The book is read last: it has a disk before EC2 shows a snapshot of it.
  Task<void> read_disks(const Values& values) {
    facts.region = values.region;
    facts.profile = values.profile;
    Result<std::vector<TaggedVolume>, aws::ApiError> volumes = co_await read_tagged_volumes(backend_, cluster_);
    if (succeeded(Part::kEbs, volumes)) {
      facts.ebs_volumes = std::move(*volumes);
      Result<std::vector<TaggedSnapshot>, aws::ApiError> snapshots = co_await read_tagged_snapshots(backend_, cluster_);
      if (succeeded(Part::kEbs, snapshots)) facts.ebs_snapshots = std::move(*snapshots);
    }
    const Stored<DiskBook> book = co_await read(Part::kDisks, kDiskBook);
    if (book.value) {
      const Stored<DiskSettings> settings = co_await read(Part::kDisks, kDiskSettings);
      facts.disk_settings = settings.value.value_or(DiskSettings());
    }
    if (facts.has(Part::kDisks)) facts.disks = book.value.value_or(DiskBook());
  }

  Task<void> check_records() {
    const RecordChecks checks = co_await cluster::check_records(backend_.loop(), bucket_, facts);
    for (const Error& error : checks.errors) add_unreadable(Part::kRecords, error);
    facts.withheld_records = checks.withheld;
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
    Result<std::vector<std::string>> keys = co_await bucket_.list_keys(node::kSnapshotPrefix);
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

  void add_unreadable(Part part, const Error& error) {
    facts.unreadable.push_back({part, action_failed("", error).detail, error.code == Error::kDenied});
  }

  // A cluster whose bucket does not exist has no reports.
  template <typename T>
  bool succeeded(Part part, const Result<T>& result) {
    if (!result.ok() && result.error().code != Error::kNotFound) add_unreadable(part, result.error());
    return result.ok();
  }

  template <typename T>
  Task<Stored<T>> read(Part part, const Record<T>& record, IfDamaged if_damaged = IfDamaged::kFail) {
    Result<Stored<T>> stored = co_await record.read(bucket_, if_damaged);
    co_return succeeded(part, stored) ? std::move(*stored) : Stored<T>();
  }

  static int64_t stored_s(const StoredObject& object) {
    return whole_seconds(aws::parse_timestamp(object.modified).value_or(Duration{0}));
  }

  aws::Backend& backend_;
  std::string cluster_;
  BucketStore bucket_;
};

}  // namespace

bool is_recent_report(const std::string& time, Duration now) {
  const std::optional<Duration> written = aws::parse_timestamp(time);
  return written && whole_seconds(now) - whole_seconds(*written) <= kReportTimeout_s;
}

Task<Result<std::map<std::string, NodeCondition>>> read_member_conditions(DurableStore& bucket) {
  const Result<std::vector<std::string>> keys = co_await bucket.list_keys(kMemberProblems.prefix());
  if (!keys.ok()) co_return Failure{keys.error()};
  std::map<std::string, NodeCondition> conditions;
  for (const std::string& key : *keys) {
    const std::optional<std::vector<std::string>> instance = kMemberProblems.names_in(key);
    if (!instance) continue;
    const Result<Stored<NodeCondition>> stored = co_await kMemberProblems.of(instance->front()).read(bucket);
    if (!stored.ok()) co_return Failure{stored.error()};
    if (stored->value) conditions[instance->front()] = *stored->value;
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
  if ((only_etcd || depth == HealthDepth::kAll) && !reader.facts.groups.empty()) {
    if (!only_etcd) co_await reader.read_images();
    co_await reader.read_snapshots();
    co_await reader.read_ca();
    if (!only_etcd) co_await reader.read_repairs();
    if (!only_etcd) co_await reader.read_alarms(values.texts("alarm_emails"));
  }
  if ((depth == HealthDepth::kFormation || depth == HealthDepth::kAll) && !reader.facts.groups.empty())
    co_await reader.read_https(values.flag("public_https"));
  if (!reader.facts.groups.empty()) co_await reader.read_conditions();
  if (!reader.facts.groups.empty()) co_await reader.read_recovery();
  if (depth == HealthDepth::kAll && reader.facts.wants_containers && reader.facts.has(Part::kGroups))
    co_await reader.read_disks(values);
  // Read the reports last, so that slow requests do not make them look old.
  co_await reader.read_reports();
  reader.facts.now_s = aws_time_s(backend);
  if (depth == HealthDepth::kAll && !reader.facts.groups.empty()) co_await reader.check_records();
  co_return std::move(reader.facts);
}

}  // namespace terrace::cluster
