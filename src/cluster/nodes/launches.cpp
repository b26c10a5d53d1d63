#include "cluster/nodes/launches.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

std::string configuration_key(const std::string& role) {
  return role + "/ignition.json";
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

Launch launch_of(const Node& node, const std::vector<Configuration>& configurations) {
  const auto had = std::find_if(configurations.begin(), configurations.end(),
                                [&](const Configuration& each) { return each.changed_s <= node.launched_s; });
  return {node.template_version, had == configurations.end() ? std::string() : had->version_id, node.architecture()};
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

Task<Status<aws::ApiError>> resize_group(aws::Backend& backend, std::string group, GroupSize size,
                                         std::string subnets) {
  Json params = Json::object(
      {{"AutoScalingGroupName", std::move(group)}, {"DesiredCapacity", size.desired}, {"MaxSize", size.max}});
  if (!subnets.empty()) params["VPCZoneIdentifier"] = std::move(subnets);
  const aws::ApiResult done =
      co_await backend.client().call("autoscaling", "UpdateAutoScalingGroup", std::move(params));
  if (!done) co_return Failure<aws::ApiError>{done.error()};
  co_return Status<aws::ApiError>{};
}

}  // namespace terrace::cluster
