#include "cluster/nodes/launches.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "node/repair/repair_record.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

std::string configuration_key(const std::string& role) {
  return role + "/ignition.json";
}

Json size_json(const GroupSize& size) {
  return Json{{"desired", size.desired}, {"max", size.max}};
}

std::optional<GroupSize> size_of(const Json& record, const char* member) {
  const auto found = record.find(member);
  if (found == record.end() || !found->is_object()) return std::nullopt;
  const Json desired = found->value("desired", Json()), max = found->value("max", Json());
  if (!desired.is_number_integer() || !max.is_number_integer()) return std::nullopt;
  return GroupSize{desired.get<int64_t>(), max.get<int64_t>()};
}

// Returns the keys of the objects in `bucket` that a node configuration refers to.
std::vector<std::string> fetched_keys(const std::string& configuration, const std::string& bucket) {
  std::vector<std::string> keys;
  const std::string prefix = "s3://" + bucket + "/";
  for (std::size_t at = 0; (at = configuration.find(prefix, at)) != std::string::npos;) {
    at += prefix.size();
    const std::size_t end = configuration.find('"', at);
    if (end == std::string::npos) break;
    keys.push_back(configuration.substr(at, end - at));
  }
  return keys;
}

}  // namespace

std::string to_text(const RollRecord& record) {
  Json text = Json::object();
  if (record.before)
    text["before"] = {{"template", record.before->template_version}, {"configuration", record.before->configuration}};
  if (record.before && record.before->architecture != node::Architecture::kAmd64)
    text["before"]["architecture"] = node::to_string(record.before->architecture);
  if (record.usual) text["usual"] = size_json(*record.usual);
  if (record.grown) text["grown"] = size_json(*record.grown);
  return json_text(text);
}

RollRecord parse_roll_record(const std::string& text) {
  RollRecord record;
  const Json read = checked_json(text);
  if (!read.is_object()) return record;
  const auto before = read.find("before");
  if (before != read.end() && before->is_object())
    record.before =
        Launch{text_at(*before, "template"), text_at(*before, "configuration"),
               node::parse_architecture(text_at(*before, "architecture")).value_or(node::Architecture::kAmd64)};
  record.usual = size_of(read, "usual");
  record.grown = size_of(read, "grown");
  return record;
}

Launch launch_of(const Node& node, const std::vector<Configuration>& configurations) {
  const auto had = std::find_if(configurations.begin(), configurations.end(),
                                [&](const Configuration& each) { return each.changed_s <= node.launched_s; });
  return {node.template_version, had == configurations.end() ? std::string() : had->version_id, node.architecture()};
}

std::string roll_record_key(const std::string& role) {
  // etcd/roll.json is the notice for auto-repair.
  return role + (role == "etcd" ? "/roll-record.json" : "/roll.json");
}

Task<Result<std::vector<Configuration>, aws::ApiError>> read_configurations(aws::Backend& backend, std::string bucket,
                                                                            std::string role) {
  const std::string key = configuration_key(role);
  Json params = Json::object({{"Bucket", bucket}, {"Prefix", key}});
  const aws::ApiResult listed = co_await backend.client().call_all("s3", "ListObjectVersions", std::move(params));
  std::vector<Configuration> found;
  if (!listed) {
    if (listed.error().status != 404) co_return Failure<aws::ApiError>{listed.error()};
    co_return found;
  }
  for (const Json& version : listed->value("Versions", Json::array())) {
    if (text_at(version, "Key") != key) continue;
    const std::optional<Duration> changed = aws::parse_timestamp(text_at(version, "LastModified"));
    const int64_t seconds = changed ? whole_seconds(*changed) : 0;
    // AWS lists the newest first. The stable sort keeps that order within one second.
    found.push_back({text_at(version, "VersionId"), seconds});
  }
  std::stable_sort(found.begin(), found.end(),
                   [](const Configuration& a, const Configuration& b) { return a.changed_s > b.changed_s; });
  co_return found;
}

Task<Status<aws::ApiError>> use_template(aws::Backend& backend, std::string group, std::string version) {
  Json named = Json::object();
  named["AutoScalingGroupNames"] = Json::array({group});
  const aws::ApiResult described =
      co_await backend.client().call("autoscaling", "DescribeAutoScalingGroups", std::move(named));
  if (!described) co_return Failure<aws::ApiError>{described.error()};
  const Json groups = described->value("AutoScalingGroups", Json::array());
  if (groups.empty()) co_return Status<aws::ApiError>{};
  Json params = Json::object({{"AutoScalingGroupName", group}});
  const auto set_version = [&](Json& source) {
    source["Version"] = version;
    source.erase("LaunchTemplateName");  // AWS accepts the ID or the name, not both
  };
  if (groups[0].contains("MixedInstancesPolicy")) {
    params["MixedInstancesPolicy"] = groups[0]["MixedInstancesPolicy"];
    set_version(params["MixedInstancesPolicy"]["LaunchTemplate"]["LaunchTemplateSpecification"]);
  } else if (groups[0].contains("LaunchTemplate")) {
    params["LaunchTemplate"] = groups[0]["LaunchTemplate"];
    set_version(params["LaunchTemplate"]);
  }
  const aws::ApiResult done =
      co_await backend.client().call("autoscaling", "UpdateAutoScalingGroup", std::move(params));
  if (!done) co_return Failure<aws::ApiError>{done.error()};
  co_return Status<aws::ApiError>{};
}

Task<Result<std::string, aws::ApiError>> use_configuration(aws::Backend& backend, std::string bucket, std::string role,
                                                           std::string version_id) {
  const std::string key = configuration_key(role);
  const Result<std::vector<Configuration>, aws::ApiError> versions =
      co_await read_configurations(backend, bucket, role);
  if (!versions) co_return Failure<aws::ApiError>{versions.error()};
  const auto target = std::find_if(versions->begin(), versions->end(),
                                   [&](const Configuration& each) { return each.version_id == version_id; });
  if (version_id.empty() || target == versions->end())
    co_return std::string("the previous configuration no longer exists: AWS keeps it for 30 days");
  Json more = Json::object({{"VersionId", version_id}});
  const Result<std::optional<aws::StoredObject>, aws::ApiError> before =
      co_await aws::read_object(backend, bucket, key, std::move(more));
  if (!before) co_return Failure<aws::ApiError>{before.error()};
  const std::string text = before->has_value() ? (*before)->body : std::string();
  for (const std::string& fetched : fetched_keys(text, bucket)) {
    const Result<std::vector<std::string>, aws::ApiError> listed = co_await aws::list_objects(backend, bucket, fetched);
    if (!listed) co_return Failure<aws::ApiError>{listed.error()};
    if (std::find(listed->begin(), listed->end(), fetched) == listed->end())
      co_return std::string("the agent of the previous configuration is no longer in the bucket");
  }
  for (auto newer = versions->begin(); newer != target; ++newer) {
    Json params = Json::object({{"Bucket", bucket}, {"Key", key}, {"VersionId", newer->version_id}});
    const aws::ApiResult deleted = co_await backend.client().call("s3", "DeleteObject", std::move(params));
    if (!deleted) co_return Failure<aws::ApiError>{deleted.error()};
  }
  co_return std::string();
}

Task<Status<aws::ApiError>> resize_group(aws::Backend& backend, std::string group, GroupSize size) {
  Json params = Json::object(
      {{"AutoScalingGroupName", std::move(group)}, {"DesiredCapacity", size.desired}, {"MaxSize", size.max}});
  const aws::ApiResult done =
      co_await backend.client().call("autoscaling", "UpdateAutoScalingGroup", std::move(params));
  if (!done) co_return Failure<aws::ApiError>{done.error()};
  co_return Status<aws::ApiError>{};
}

Task<Status<aws::ApiError>> announce_roll(aws::Backend& backend, std::string bucket) {
  const Duration until = backend.loop().clock().wall() + backend.client().clock_offset() + 2 * kRollNoticeInterval;
  std::string key = node::kRollNoticeObject;
  std::string text = node::roll_notice(whole_seconds(until));
  nlohmann::json more = nlohmann::json::object();
  const Result<std::optional<std::string>, aws::ApiError> written =
      co_await aws::write_object(backend, std::move(bucket), std::move(key), std::move(text), std::move(more));
  if (!written) co_return Failure<aws::ApiError>{written.error()};
  co_return Status<aws::ApiError>();
}

}  // namespace terrace::cluster
