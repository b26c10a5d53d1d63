#include "cluster/groups.h"

#include <algorithm>
#include <map>
#include <set>

#include <nlohmann/json.hpp>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

int64_t number_of(const Json& object, const char* member) {
  auto found = object.find(member);
  return found != object.end() && found->is_number() ? found->get<int64_t>() : 0;
}

std::string tag_of(const Json& object, std::string_view key) {
  for (const Json& tag : object.value("Tags", Json::array())) {
    if (text_at(tag, "Key") == key) return text_at(tag, "Value");
  }
  return {};
}

Group group_of(const Json& described, const std::string& cluster) {
  Group group;
  group.name = text_at(described, "AutoScalingGroupName");
  group.role = tag_of(described, "Role");
  if (group.role.empty() && group.name.starts_with(cluster + "-")) group.role = group.name.substr(cluster.size() + 1);
  group.min = number_of(described, "MinSize");
  group.desired = number_of(described, "DesiredCapacity");
  group.max = number_of(described, "MaxSize");
  group.subnets = text_at(described, "VPCZoneIdentifier");
  Json source = described.value("LaunchTemplate", Json());
  if (source.is_null() && described.contains("MixedInstancesPolicy"))
    source = described["MixedInstancesPolicy"]["LaunchTemplate"].value("LaunchTemplateSpecification", Json::object());
  if (source.is_object()) {
    group.template_id = text_at(source, "LaunchTemplateId");
    group.template_version = text_at(source, "Version");
  }
  for (const Json& process : described.value("SuspendedProcesses", Json::array()))
    group.suspended.push_back(text_at(process, "ProcessName"));
  for (const Json& arn : list_at(described, "TargetGroupARNs")) group.target_groups.push_back(arn.get<std::string>());
  for (const Json& member : described.value("Instances", Json::array())) {
    Node node;
    node.id = text_at(member, "InstanceId");
    node.role = group.role;
    node.zone = text_at(member, "AvailabilityZone");
    node.lifecycle = text_at(member, "LifecycleState");
    node.healthy = text_at(member, "HealthStatus") == "Healthy" || text_at(member, "HealthStatus") == "HEALTHY";
    node.instance_type = text_at(member, "InstanceType");
    if (member.contains("LaunchTemplate")) node.template_version = text_at(member["LaunchTemplate"], "Version");
    group.nodes.push_back(std::move(node));
  }
  return group;
}

void add_instance(Node& node, const Json& instance) {
  node.private_address = text_at(instance, "PrivateIpAddress");
  node.public_address = text_at(instance, "PublicIpAddress");
  node.image_id = text_at(instance, "ImageId");
  if (node.instance_type.empty()) node.instance_type = text_at(instance, "InstanceType");
  if (instance.contains("State")) node.state = text_at(instance["State"], "Name");
  if (instance.contains("Placement")) node.zone = text_at(instance["Placement"], "AvailabilityZone");
  node.vpc_id = text_at(instance, "VpcId");
  node.subnet_id = text_at(instance, "SubnetId");
  for (const Json& group : instance.value("SecurityGroups", Json::array()))
    node.security_group_ids.push_back(text_at(group, "GroupId"));
  if (instance.contains("IamInstanceProfile"))
    node.instance_profile_arn = text_at(instance["IamInstanceProfile"], "Arn");
  node.launched = text_at(instance, "LaunchTime");
  if (std::optional<Duration> moment = aws::parse_timestamp(node.launched)) node.launched_s = whole_seconds(*moment);
}

Task<Result<bool, aws::ApiError>> describe_instances(aws::Backend& backend, std::vector<Group>& groups) {
  std::map<std::string, Node*> nodes;
  for (Group& group : groups) {
    for (Node& node : group.nodes) nodes[node.id] = &node;
  }
  if (nodes.empty()) co_return true;
  Json params = Json::object();
  Json& filter = params["Filters"][0];
  filter["Name"] = "instance-id";
  for (const auto& each : nodes) filter["Values"].push_back(each.first);
  aws::ApiResult answer = co_await backend.client().call_all("ec2", "DescribeInstances", std::move(params));
  if (!answer) co_return Failure<aws::ApiError>{answer.error()};
  for (const Json& reservation : list_at(*answer, "Reservations")) {
    for (const Json& instance : list_at(reservation, "Instances")) {
      auto node = nodes.find(text_at(instance, "InstanceId"));
      if (node != nodes.end()) add_instance(*node->second, instance);
    }
  }
  co_return true;
}

// Removes the size of the data disk from a version's LaunchTemplateData, and returns it.
uint64_t take_data_size(Json& data) {
  if (!data.contains("BlockDeviceMappings")) return 0;
  for (Json& disk : data["BlockDeviceMappings"]) {
    if (text_at(disk, "DeviceName") != kDataDevice || !disk.contains("Ebs")) continue;
    const uint64_t gib = number_at(disk["Ebs"], "VolumeSize");
    disk["Ebs"].erase("VolumeSize");
    return gib;
  }
  return 0;
}

// An emulator lists the template's own tags in its first version. They reach no node.
Json launch_data_of(const Json& version) {
  Json data = object_at(version, "LaunchTemplateData");
  Json tags = Json::array();
  for (const Json& each : list_at(data, "TagSpecifications")) {
    if (text_at(each, "ResourceType") != "launch-template") tags.push_back(each);
  }
  data["TagSpecifications"] = std::move(tags);
  return data;
}

// Sets Node::has_grown. `wanted` is the group's LaunchTemplateData without the data disk's size. A node of which EC2
// does not tell stays outdated.
Task<void> find_grown_nodes(aws::Backend& backend, Group& group, Json wanted) {
  std::set<std::string> versions;
  for (const Node& node : group.outdated()) versions.insert(node.template_version);
  if (versions.empty() || !has_data_disks(group.role)) co_return;
  Json params = Json::object({{"LaunchTemplateId", group.template_id}, {"Versions", versions}});
  const aws::ApiResult earlier =
      co_await backend.client().call("ec2", "DescribeLaunchTemplateVersions", std::move(params));
  if (!earlier) co_return;
  Json instances = Json::array();
  for (const Json& version : list_at(*earlier, "LaunchTemplateVersions")) {
    Json data = launch_data_of(version);
    if (take_data_size(data) >= group.data_gib || data != wanted) continue;
    for (const Node& node : group.nodes) {
      if (node.template_version == std::to_string(number_of(version, "VersionNumber"))) instances.push_back(node.id);
    }
  }
  if (instances.empty()) co_return;
  Json filtered = Json::object();
  filtered["Filters"][0] = Json::object({{"Name", "attachment.instance-id"}, {"Values", std::move(instances)}});
  const aws::ApiResult volumes = co_await backend.client().call_all("ec2", "DescribeVolumes", std::move(filtered));
  if (!volumes) co_return;
  for (const Json& volume : list_at(*volumes, "Volumes")) {
    for (const Json& attachment : list_at(volume, "Attachments")) {
      const auto node = std::ranges::find(group.nodes, text_at(attachment, "InstanceId"), &Node::id);
      if (node != group.nodes.end() && text_at(attachment, "Device") == kDataDevice)
        node->has_grown = number_at(volume, "Size") == group.data_gib;
    }
  }
}

// Resolves $Latest and $Default, and finds the image of the version.
Task<Result<bool, aws::ApiError>> describe_templates(aws::Backend& backend, std::vector<Group>& groups) {
  for (Group& group : groups) {
    if (group.template_id.empty()) continue;
    Json params = Json::object();
    params["LaunchTemplateId"] = group.template_id;
    params["Versions"] = Json::array();
    params["Versions"].push_back(group.template_version.empty() ? "$Default" : group.template_version);
    aws::ApiResult answer = co_await backend.client().call("ec2", "DescribeLaunchTemplateVersions", std::move(params));
    if (!answer) co_return Failure<aws::ApiError>{answer.error()};
    Json versions = answer->value("LaunchTemplateVersions", Json::array());
    if (versions.empty()) continue;
    group.template_version = std::to_string(number_of(versions[0], "VersionNumber"));
    Json data = launch_data_of(versions[0]);
    group.image_id = text_at(data, "ImageId");
    group.instance_type = text_at(data, "InstanceType");
    group.data_gib = take_data_size(data);
    co_await find_grown_nodes(backend, group, std::move(data));
  }
  co_return true;
}

}  // namespace

Task<Result<std::vector<Group>, aws::ApiError>> read_groups(aws::Backend& backend, std::string cluster,
                                                            std::string role) {
  Json params = Json::object();
  if (role.empty()) {
    Json filter = Json::object();
    filter["Name"] = "tag:Cluster";
    filter["Values"] = Json::array();
    filter["Values"].push_back(cluster);
    params["Filters"] = Json::array();
    params["Filters"].push_back(std::move(filter));
  } else {
    params["AutoScalingGroupNames"] = Json::array();
    params["AutoScalingGroupNames"].push_back(cluster + "-" + role);
  }
  aws::ApiResult answer =
      co_await backend.client().call_all("autoscaling", "DescribeAutoScalingGroups", std::move(params));
  if (!answer) co_return Failure<aws::ApiError>{answer.error()};
  std::vector<Group> groups;
  for (const Json& described : answer->value("AutoScalingGroups", Json::array())) {
    if (text_at(described, "Status").empty()) groups.push_back(group_of(described, cluster));
  }
  std::sort(groups.begin(), groups.end(), [](const Group& a, const Group& b) { return a.role < b.role; });
  Result<bool, aws::ApiError> instances = co_await describe_instances(backend, groups);
  if (!instances) co_return Failure<aws::ApiError>{instances.error()};
  Result<bool, aws::ApiError> templates = co_await describe_templates(backend, groups);
  if (!templates) co_return Failure<aws::ApiError>{templates.error()};
  for (Group& group : groups) {
    std::sort(group.nodes.begin(), group.nodes.end(), [](const Node& a, const Node& b) {
      return a.launched_s != b.launched_s ? a.launched_s < b.launched_s : a.id < b.id;
    });
  }
  co_return groups;
}

}  // namespace terrace::cluster
