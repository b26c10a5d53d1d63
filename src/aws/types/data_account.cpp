// Data sources about the account and the region: aws_caller_identity, aws_region, aws_partition,
// aws_availability_zone, aws_availability_zones, aws_canonical_user_id, aws_default_tags.
#include <algorithm>

#include "aws/provider/table.h"
#include "aws/types/found.h"

namespace terrace::aws::types::aws_data_account {

namespace {

constexpr const char* kIdentityTable = R"(
  account_id string c
  arn string c api=-
  id string oc api=-
  user_id string c
)";
constexpr const char* kRegionTable = R"(
  description string c
  endpoint string oc
  id string oc api=-
  name string oc
  region string oc api=-
)";
constexpr const char* kPartitionTable = R"(
  dns_suffix string c
  id string oc api=-
  partition string c
  reverse_dns_prefix string c
)";
constexpr const char* kZonesTable = R"(
  all_availability_zones bool o
  exclude_names set(string) o
  exclude_zone_ids set(string) o
  group_names set(string) c
  id string oc api=-
  names list(string) c
  region string oc api=-
  state string o
  zone_ids list(string) c
  block filter set {
    name string r
    values set(string) r
  }
  timeouts read=20m
)";

constexpr const char* kZoneTable = R"(
  all_availability_zones bool o api=-
  group_long_name string c
  group_name string c
  id string oc api=-
  name string oc api=ZoneName
  name_suffix string c api=-
  network_border_group string c
  opt_in_status string c
  parent_zone_id string c
  parent_zone_name string c
  region string oc api=-
  state string oc
  zone_id string oc
  zone_type string c
  include filter
  timeouts read=20m
)";
constexpr const char* kUserTable = R"(
  display_name string c
  id string oc api=-
)";
constexpr const char* kDefaultTagsTable = R"(
  id string oc api=-
  tags map(string) c api=-
)";

Task<bool> read_identity(Context& c) {
  Json identity = c.backend.caller_identity;
  if (identity.is_null()) {
    Json nothing = Json::object();
    ApiResult answer = co_await c.backend.batches().share("sts", "GetCallerIdentity", nothing, c.region);
    if (!answer) co_return c.fail(answer.error(), "reading the caller's identity");
    identity = *answer;
  }
  c.state["account_id"] = text_at(identity, "Account");
  c.state["id"] = text_at(identity, "Account");
  c.state["arn"] = text_at(identity, "Arn");
  c.state["user_id"] = text_at(identity, "UserId");
  co_return true;
}

Task<bool> read_region(Context& c) {
  std::string wanted = text_at(c.config, "region");
  if (wanted.empty() && c.config.contains("name")) wanted = text_at(c.config, "name");
  if (wanted.empty() && c.config.contains("endpoint") && !text_at(c.config, "endpoint").empty()) {
    std::string endpoint = text_at(c.config, "endpoint");
    std::size_t dot = endpoint.find('.');
    wanted = endpoint.substr(dot + 1, endpoint.find('.', dot + 1) - dot - 1);
  }
  if (wanted.empty()) wanted = c.backend.region();
  const Partition& partition = c.backend.client().partitions().of_region(wanted);
  auto described = partition.regions.find(wanted);
  if (described == partition.regions.end()) co_return c.fail("reading the region", "there is no region " + wanted);
  c.state["id"] = wanted;
  c.state["region"] = wanted;
  c.state["name"] = wanted;
  c.state["description"] = described->second;
  c.state["endpoint"] = "ec2." + wanted + "." + partition.dns_suffix;
  co_return true;
}

Task<bool> read_partition(Context& c) {
  const Partition& partition = c.backend.partition();
  c.state["id"] = partition.id;
  c.state["partition"] = partition.id;
  c.state["dns_suffix"] = partition.dns_suffix;
  std::string reversed;
  for (std::size_t end = partition.dns_suffix.size(); end != std::string::npos && end > 0;) {
    std::size_t dot = partition.dns_suffix.rfind('.', end - 1);
    std::size_t from = dot == std::string::npos ? 0 : dot + 1;
    reversed += (reversed.empty() ? "" : ".") + partition.dns_suffix.substr(from, end - from);
    end = dot;
  }
  c.state["reverse_dns_prefix"] = reversed;
  co_return true;
}

bool listed(const Json& names, const std::string& name) {
  return names.is_array() && std::find(names.begin(), names.end(), Json(name)) != names.end();
}

Task<bool> read_zones(Context& c) {
  Json params = Json::object();
  if (c.config["all_availability_zones"].is_boolean())
    params["AllAvailabilityZones"] = c.config["all_availability_zones"];
  Json all = given_filters(c.config);
  if (!text_at(c.config, "state").empty()) all.push_back(filters({{"state", text_at(c.config, "state")}})[0]);
  if (!all.empty()) params["Filters"] = std::move(all);
  ApiResult answer = co_await c.backend.batches().share("ec2", "DescribeAvailabilityZones", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "reading the availability zones");
  Json zones = answer->value("AvailabilityZones", Json::array());
  std::sort(zones.begin(), zones.end(),
            [](const Json& a, const Json& b) { return text_at(a, "ZoneName") < text_at(b, "ZoneName"); });
  Json names = Json::array(), ids = Json::array(), groups = Json::array();
  for (const Json& zone : zones) {
    std::string name = text_at(zone, "ZoneName");
    std::string id = text_at(zone, "ZoneId");
    if (listed(c.config["exclude_names"], name) || listed(c.config["exclude_zone_ids"], id)) continue;
    names.push_back(name);
    ids.push_back(id);
    std::string group = text_at(zone, "GroupName");
    if (!group.empty() && !listed(groups, group)) groups.push_back(group);
  }
  c.state["names"] = names;
  c.state["zone_ids"] = ids;
  c.state["group_names"] = groups;
  c.state["id"] = c.region;
  co_return true;
}

Task<bool> read_zone(Context& c) {
  Json params = Json::object();
  if (c.config["all_availability_zones"].is_boolean())
    params["AllAvailabilityZones"] = c.config["all_availability_zones"];
  Json all = given_filters(c.config);
  for (const auto& [argument, filter] :
       {std::pair("name", "zone-name"), std::pair("zone_id", "zone-id"), std::pair("state", "state")}) {
    std::string wanted = text_at(c.config, argument);
    if (!wanted.empty()) all.push_back(filters({{filter, wanted}})[0]);
  }
  if (!all.empty()) params["Filters"] = std::move(all);
  ApiResult answer = co_await c.backend.batches().share("ec2", "DescribeAvailabilityZones", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "reading the availability zone");
  const Json zones = answer->value("AvailabilityZones", Json::array());
  if (zones.size() != 1)
    co_return c.fail(
        "reading the availability zone",
        zones.empty() ? "no zone matches" : "several zones match; add arguments or filters so that only one matches");
  const Json& zone = zones[0];
  std::string name = text_at(zone, "ZoneName");
  c.state = from_api(c.rows, zone, c.state);
  c.state["id"] = name;
  c.state["name"] = name;
  c.state["zone_id"] = text_at(zone, "ZoneId");
  c.state["state"] = text_at(zone, "State");
  // us-west-2a is the region and "a"; us-west-2-lax-1a is a local zone of its own.
  bool local = text_at(zone, "ZoneType") == "local-zone" || text_at(zone, "ZoneType") == "wavelength-zone";
  std::string start = c.region + (local ? "-" : "");
  c.state["name_suffix"] = name.starts_with(start) ? name.substr(start.size()) : name;
  fill_results(c);
  co_return true;
}

Task<bool> read_user(Context& c) {
  Json nothing = Json::object();
  ApiResult answer = co_await c.backend.batches().share("s3", "ListBuckets", nothing, c.region);
  if (!answer) co_return c.fail(answer.error(), "reading the canonical user");
  const Json owner = answer->value("Owner", Json::object());
  c.state["id"] = text_at(owner, "ID");
  c.state["display_name"] = text_at(owner, "DisplayName");
  co_return true;
}

Task<bool> read_default_tags(Context& c) {
  c.state["id"] = c.backend.partition().id;
  c.state["tags"] = Json(c.backend.default_tags);
  co_return true;
}

}  // namespace

DataSource availability_zone() {
  return {"aws_availability_zone", kZoneTable, read_zone, "ec2:DescribeAvailabilityZones", true};
}
DataSource canonical_user_id() {
  return {"aws_canonical_user_id", kUserTable, read_user, "s3:ListBuckets", false};
}
DataSource default_tags() {
  return {"aws_default_tags", kDefaultTagsTable, read_default_tags, "", false};
}
DataSource caller_identity() {
  return {"aws_caller_identity", kIdentityTable, read_identity, "sts:GetCallerIdentity", false};
}
DataSource region() {
  return {"aws_region", kRegionTable, read_region, "", false};
}
DataSource partition() {
  return {"aws_partition", kPartitionTable, read_partition, "", false};
}
DataSource availability_zones() {
  return {"aws_availability_zones", kZonesTable, read_zones, "ec2:DescribeAvailabilityZones", true};
}

}  // namespace terrace::aws::types::aws_data_account
