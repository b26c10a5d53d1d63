// aws_launch_template: every change of what instances are launched with makes a new version.
#include <algorithm>

#include <fmt/format.h>

#include "aws/types/common.h"
#include "base/json_fields.h"

namespace terrace::aws::types::aws_launch_template {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  default_version number oc api=DefaultVersionNumber range=1..
  description string o api=- zero length=..255
  disable_api_stop bool o
  disable_api_termination bool o
  ebs_optimized string o is=flag
  id string oc api=-
  image_id string o
  instance_initiated_shutdown_behavior string o one_of=stop|terminate
  instance_type string o conflicts=instance_requirements
  kernel_id string o
  key_name string o
  latest_version number c api=LatestVersionNumber
  name string oc new api=LaunchTemplateName is=template_name length=3..125
  name_prefix string oc new api=- conflicts=name is=template_name length=3..99 prefix_of=name
  ram_disk_id string o api=RamDiskId
  region string oc new api=-
  security_group_names set(string) o api=SecurityGroups conflicts=vpc_security_group_ids
  include tags
  update_default_version bool o api=- conflicts=default_version
  user_data string o
  vpc_security_group_ids set(string) o api=SecurityGroupIds
  block block_device_mappings list {
    device_name string o
    no_device string o
    virtual_name string o
    block ebs list max=1 {
      delete_on_termination string o is=flag
      encrypted string o is=flag
      iops number oc
      kms_key_id string o
      snapshot_id string o
      throughput number oc range=125..2000
      volume_initialization_rate number oc range=100..300
      volume_size number oc
      volume_type string oc one_of=standard|io1|io2|gp2|sc1|st1|gp3
    }
  }
  block capacity_reservation_specification list max=1 {
    capacity_reservation_preference string o one_of=capacity-reservations-only|open|none
    block capacity_reservation_target list max=1 {
      capacity_reservation_id string o
      capacity_reservation_resource_group_arn string o conflicts=capacity_reservation_id is=arn
    }
  }
  block cpu_options list max=1 {
    amd_sev_snp string o api=AmdSevSnp one_of=enabled|disabled
    core_count number o
    nested_virtualization string o one_of=enabled|disabled
    threads_per_core number o
  }
  block credit_specification list max=1 {
    cpu_credits string o one_of=standard|unlimited
  }
  block enclave_options list max=1 {
    enabled bool o
  }
  block hibernation_options list max=1 {
    configured bool r
  }
  block iam_instance_profile list max=1 {
    arn string o conflicts=name is=arn
    name string o
  }
  block instance_market_options list max=1 {
    market_type string o one_of=spot|capacity-block|interruptible-capacity-reservation
    block spot_options list max=1 {
      block_duration_minutes number o step=60
      instance_interruption_behavior string o one_of=hibernate|stop|terminate
      max_price string o
      spot_instance_type string o one_of=one-time|persistent
      valid_until string oc is=rfc3339
    }
  }
  block instance_requirements list max=1 {
    include instance_requirements
    accelerator_manufacturers set(string) o one_of=amazon-web-services|amd|nvidia|xilinx|habana
    accelerator_names set(string) o one_of=a100|inferentia|k520|k80|m60|radeon-pro-v520|t4|vu9p|v100|a10g|h100|t4g|l40s|l4|gaudi-hl-205|inferentia2|trainium|trainium2|u30
    accelerator_types set(string) o one_of=gpu|fpga|inference|media
    excluded_instance_types set(string) o conflicts=allowed_instance_types
    spot_max_price_percentage_over_lowest_price number o conflicts=max_spot_price_as_percentage_of_optimal_on_demand_price range=1..
    block memory_mib list min=1 max=1 api=MemoryMiB {
      max number o range=1..
      min number r range=1..
    }
    block vcpu_count list min=1 max=1 api=VCpuCount {
      max number o range=1..
      min number r range=1..
    }
  }
  block license_specification set api=LicenseSpecifications {
    license_configuration_arn string r is=arn
  }
  block maintenance_options list max=1 {
    auto_recovery string o one_of=default|disabled
  }
  block metadata_options list max=1 {
    http_endpoint string oc one_of=disabled|enabled
    http_protocol_ipv6 string oc one_of=disabled|enabled
    http_put_response_hop_limit number oc range=1..64
    http_tokens string oc one_of=optional|required
    instance_metadata_tags string oc one_of=disabled|enabled
  }
  block monitoring list max=1 {
    enabled bool o
  }
  block network_interfaces list {
    associate_carrier_ip_address string o is=flag
    associate_public_ip_address string o is=flag
    delete_on_termination string o is=flag
    description string o
    device_index number o
    interface_type string o one_of=efa|efa-only|interface
    ipv4_address_count number o api=SecondaryPrivateIpAddressCount
    ipv4_addresses set(string) o api=- is=address4
    ipv4_prefix_count number o
    ipv4_prefixes set(string) o api=- is=network4
    ipv6_address_count number o api=Ipv6AddressCount
    ipv6_addresses set(string) o api=- is=address6
    ipv6_prefix_count number o
    ipv6_prefixes set(string) o api=- is=network6
    network_card_index number o
    network_interface_id string o
    primary_ipv6 string o is=flag
    private_ip_address string o is=address4
    security_groups set(string) o api=Groups
    subnet_id string o
    block connection_tracking_specification list max=1 {
      tcp_established_timeout number o range=60..432000
      udp_stream_timeout number o range=60..180
      udp_timeout number o range=30..60
    }
    block ena_srd_specification list max=1 {
      ena_srd_enabled bool o
      block ena_srd_udp_specification list max=1 {
        ena_srd_udp_enabled bool o
      }
    }
  }
  block network_performance_options list max=1 {
    bandwidth_weighting string o one_of=default|vpc-1|ebs-1
  }
  block placement list max=1 {
    affinity string o
    availability_zone string o
    group_id string o
    group_name string o conflicts=group_id
    host_id string o
    host_resource_group_arn string o conflicts=host_id is=arn
    partition_number number o
    spread_domain string o
    tenancy string o one_of=default|dedicated|host
  }
  block private_dns_name_options list max=1 {
    enable_resource_name_dns_a_record bool o
    enable_resource_name_dns_aaaa_record bool o api=EnableResourceNameDnsAAAARecord
    hostname_type string o one_of=ip-name|resource-name
  }
  block secondary_interfaces list {
    delete_on_termination bool o
    device_index number o
    interface_type string o one_of=secondary
    network_card_index number o
    private_ip_address_count number o
    private_ip_addresses set(string) o is=address4
    secondary_subnet_id string o
  }
  block tag_specifications list {
    resource_type string o one_of=capacity-reservation|client-vpn-endpoint|customer-gateway|carrier-gateway|coip-pool|declarative-policies-report|dedicated-host|dhcp-options|egress-only-internet-gateway|elastic-ip|elastic-gpu|export-image-task|export-instance-task|fleet|fpga-image|host-reservation|image|image-usage-report|import-image-task|import-snapshot-task|instance|instance-event-window|internet-gateway|ipam|ipam-pool|ipam-scope|ipv4pool-ec2|ipv6pool-ec2|key-pair|launch-template|local-gateway|local-gateway-route-table|local-gateway-virtual-interface|local-gateway-virtual-interface-group|local-gateway-route-table-vpc-association|local-gateway-route-table-virtual-interface-group-association|natgateway|network-acl|network-interface|network-insights-analysis|network-insights-path|network-insights-access-scope|network-insights-access-scope-analysis|outpost-lag|placement-group|prefix-list|replace-root-volume-task|reserved-instances|route-table|security-group|security-group-rule|service-link-virtual-interface|snapshot|spot-fleet-request|spot-instances-request|subnet|subnet-cidr-reservation|traffic-mirror-filter|traffic-mirror-session|traffic-mirror-target|transit-gateway|transit-gateway-attachment|transit-gateway-connect-peer|transit-gateway-multicast-domain|transit-gateway-policy-table|transit-gateway-metering-policy|transit-gateway-route-table|transit-gateway-route-table-announcement|volume|vpc|vpc-endpoint|vpc-endpoint-connection|vpc-endpoint-service|vpc-endpoint-service-permission|vpc-peering-connection|vpn-connection|vpn-gateway|vpc-flow-log|capacity-reservation-fleet|traffic-mirror-filter-rule|vpc-endpoint-connection-device-type|verified-access-instance|verified-access-group|verified-access-endpoint|verified-access-policy|verified-access-trust-provider|vpn-connection-device-type|vpc-block-public-access-exclusion|vpc-encryption-control|route-server|route-server-endpoint|route-server-peer|ipam-resource-discovery|ipam-resource-discovery-association|instance-connect-endpoint|verified-access-endpoint-target|ipam-external-resource-verification-token|capacity-block|mac-modification-task|ipam-prefix-list-resolver|ipam-policy|ipam-prefix-list-resolver-target|secondary-interface|secondary-network|secondary-subnet|capacity-manager-data-export|vpn-concentrator|ipam-pool-allocation
    tags map(string) o
  }
)";

// What a version holds beside its data: the template's own.
constexpr const char* kOwn[] = {
    "arn",         "default_version", "description", "id",       "latest_version",        "name",
    "name_prefix", "region",          "tags",        "tags_all", "update_default_version"};

bool is_own(const std::string& name) {
  for (const char* own : kOwn) {
    if (name == own) return true;
  }
  return false;
}

// Sets of texts of an interface that are lists of objects to the API.
struct Addresses {
  const char* attribute;
  const char* list;
  const char* member;
};
constexpr Addresses kAddresses[] = {{"ipv4_addresses", "PrivateIpAddresses", "PrivateIpAddress"},
                                    {"ipv4_prefixes", "Ipv4Prefixes", "Ipv4Prefix"},
                                    {"ipv6_addresses", "Ipv6Addresses", "Ipv6Address"},
                                    {"ipv6_prefixes", "Ipv6Prefixes", "Ipv6Prefix"}};

// What settle() gave where nobody says anything is no wish: AWS refuses 0 for most of it.
void leave_out_zeros(const std::vector<Row>& rows, Json& attributes) {
  for (const Row& row : rows) {
    if (!attributes.is_object() || !attributes.contains(row.name)) continue;
    Json& value = attributes[row.name];
    if (row.is_block && value.is_array()) {
      for (Json& each : value) leave_out_zeros(row.rows, each);
    } else if (row.computed && row.optional && value == Json(0)) {
      value = nullptr;
    }
  }
}

Json data_of(Context& c) {
  Json attributes = c.planned;
  for (const char* own : kOwn) attributes.erase(own);
  leave_out_zeros(c.rows, attributes);
  const Shape& shape = *input_shape(c, "ec2", "CreateLaunchTemplate").member("LaunchTemplateData")->reference.shape;
  Json data = to_api(c.rows, attributes, shape);
  const Json& interfaces = c.planned["network_interfaces"];
  for (std::size_t i = 0; i < interfaces.size(); ++i) {
    // AWS launches nothing with an interface that has no index.
    if (interfaces[i]["device_index"].is_null()) data["NetworkInterfaces"][i]["DeviceIndex"] = 0;
    for (const Addresses& kind : kAddresses) {
      const Json& given = interfaces[i][kind.attribute];
      for (const Json& address : given.is_array() ? given : Json::array()) {
        Json one = one_member(kind.member, address);
        if (std::string_view(kind.list) == "PrivateIpAddresses")
          one["Primary"] = address == interfaces[i]["private_ip_address"];
        data["NetworkInterfaces"][i][kind.list].push_back(std::move(one));
      }
    }
  }
  // AWS takes no template without data.
  if (data.empty()) data["UserData"] = "";
  return data;
}

// `known` are the interfaces as they were: an empty list that was written stays one.
void take_addresses(Context& c, const Json& data, const Json& known) {
  const Json interfaces = data.value("NetworkInterfaces", Json::array());
  for (std::size_t i = 0; i < interfaces.size(); ++i) {
    for (const Addresses& kind : kAddresses) {
      Json texts = Json::array();
      for (const Json& one : interfaces[i].value(kind.list, Json::array())) texts.push_back(one[kind.member]);
      const bool is_said = !texts.empty() || (i < known.size() && known[i][kind.attribute].is_array());
      c.state["network_interfaces"][i][kind.attribute] = is_said ? std::move(texts) : Json(nullptr);
    }
  }
}

Task<bool> create(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  Json params = Json::object();
  params["ClientToken"] = c.token;
  params["LaunchTemplateName"] = name;
  params["LaunchTemplateData"] = data_of(c);
  if (!text_at(c.planned, "description").empty()) params["VersionDescription"] = c.planned["description"];
  Json tags = tag_specifications(c, "launch-template", false);
  if (!tags.empty()) params["TagSpecifications"] = std::move(tags);
  ApiResult made = co_await c.call("ec2", "CreateLaunchTemplate", params);
  if (!made) co_return c.fail(made.error(), "creating");
  const Json one = made->value("LaunchTemplate", Json::object());
  c.state["id"] = one.value("LaunchTemplateId", Json());
  c.state["name"] = name;
  co_return true;
}

// Takes out of `attributes` what a version does not have. What from_api leaves alone where the API is silent is gone
// here.
void clear_absent(const std::vector<Row>& rows, const Json& data, Json& attributes) {
  for (const Row& row : rows) {
    if (row.api == "-" || !attributes.is_object() || !attributes.contains(row.name)) continue;
    auto found = data.find(row.api);
    Json& value = attributes[row.name];
    if (!row.is_block) {
      if (found == data.end()) value = nullptr;
      continue;
    }
    const Json objects = found == data.end() ? Json::array() : found->is_array() ? *found : Json::array({*found});
    for (std::size_t i = 0; i < std::min(value.size(), objects.size()); ++i)
      clear_absent(row.rows, objects[i], value[i]);
  }
}

// The latest versions of many templates come in one call, by $Latest without a template's id.
Task<bool> read_version(Context& c) {
  std::string id = c.text("id");
  Json params = Json::object();
  params["Versions"] = Json::array();
  params["Versions"].push_back("$Latest");
  ApiResult answer = co_await c.backend.batches().share("ec2", "DescribeLaunchTemplateVersions", params, c.region);
  Json version = nullptr;
  if (answer) {
    for (const Json& each : answer->value("LaunchTemplateVersions", Json::array())) {
      if (text_at(each, "LaunchTemplateId") == id) version = each;
    }
  }
  if (version.is_null()) {
    params["LaunchTemplateId"] = id;
    ApiResult own = co_await c.backend.batches().share("ec2", "DescribeLaunchTemplateVersions", params, c.region);
    if (!own) co_return c.fail(own.error(), "reading the latest version of");
    const Json list = own->value("LaunchTemplateVersions", Json::array());
    if (list.empty()) co_return c.fail("reading", "it has no latest version");
    version = list[0];
  }
  Json own = Json::object();
  for (const char* name : kOwn) {
    if (c.state.contains(name)) own[name] = c.state[name];
  }
  Json data = version.value("LaunchTemplateData", Json::object());
  // The template's own tags are no part of what it launches.
  if (data.contains("TagSpecifications")) {
    Json launched = Json::array();
    for (const Json& each : data["TagSpecifications"]) {
      if (text_at(each, "ResourceType") != "launch-template") launched.push_back(each);
    }
    data["TagSpecifications"] = std::move(launched);
  }
  // A version has no more than what was written into it.
  const Json interfaces = c.state.value("network_interfaces", Json::array());
  c.state = from_api(c.rows, data, c.state, Blocks::kAll);
  clear_absent(c.rows, data, c.state);
  take_addresses(c, data, interfaces);
  for (const auto& [name, value] : own.items()) c.state[name] = value;
  std::string description = text_at(version, "VersionDescription");
  if (!description.empty() || c.state["description"].is_string()) c.state["description"] = description;
  co_return true;
}

// What the configuration does not say and the API does not tell is settled: nothing stays unknown.
void settle(const std::vector<Row>& rows, Json& attributes) {
  for (const Row& row : rows) {
    if (row.is_block) {
      if (!attributes.contains(row.name) || !attributes[row.name].is_array()) continue;
      for (Json& each : attributes[row.name]) settle(row.rows, each);
    } else if (row.computed && row.optional && attributes.is_object() &&
               (!attributes.contains(row.name) || attributes[row.name].is_null())) {
      if (row.type == "number") attributes[row.name] = 0;
      if (row.type == "string") attributes[row.name] = "";
    }
  }
}

Task<bool> read(Context& c) {
  Json found;
  bool ok = co_await read_ec2(c, kLaunchTemplates, found);
  if (!ok) {
    // This describe takes ids, not a filter: one that is gone fails the call for all that were asked for with it.
    co_return false;
  }
  if (c.state.is_null()) co_return true;
  c.state["arn"] = ec2_arn(c, "launch-template", c.text("id"));
  ok = co_await read_version(c);
  if (!ok) co_return false;
  for (const Row& row : c.rows) {
    if (!row.is_block || !c.state.contains(row.name) || !c.state[row.name].is_array()) continue;
    for (Json& each : c.state[row.name]) settle(row.rows, each);
  }
  co_return true;
}

bool data_changed(const Json& prior, const Json& planned) {
  for (const auto& [name, value] : planned.items()) {
    if (!is_own(name) && (!prior.contains(name) || prior[name] != value)) return true;
  }
  return prior["description"] != planned["description"];
}

Task<bool> update(Context& c) {
  Json latest = c.prior["latest_version"];
  if (data_changed(c.prior, c.planned)) {
    Json params = Json::object();
    params["ClientToken"] = c.backend.random().uuid();
    params["LaunchTemplateId"] = c.prior["id"];
    params["LaunchTemplateData"] = data_of(c);
    if (!text_at(c.planned, "description").empty()) params["VersionDescription"] = c.planned["description"];
    ApiResult made = co_await c.call("ec2", "CreateLaunchTemplateVersion", params);
    if (!made) co_return c.fail(made.error(), "updating");
    latest = made->value("LaunchTemplateVersion", Json::object()).value("VersionNumber", Json());
  }
  const Json wanted = flag_at(c.planned, "update_default_version") ? latest : c.planned["default_version"];
  if (!wanted.is_number() || wanted == c.prior["default_version"]) co_return true;
  Json params = Json::object();
  params["LaunchTemplateId"] = c.prior["id"];
  params["DefaultVersion"] = json_text(wanted);
  ApiResult done = co_await c.call("ec2", "ModifyLaunchTemplate", params);
  if (!done) co_return c.fail(done.error(), "updating the default version of");
  co_return true;
}

Task<bool> remove(Context& c) {
  std::string id = c.text("id");
  bool ok = co_await remove_ec2(c, "DeleteLaunchTemplate", "LaunchTemplateId", id,
                                "InvalidLaunchTemplateId.NotFound|InvalidLaunchTemplateId.NotFoundException|"
                                "InvalidLaunchTemplateName.NotFoundException",
                                "");
  co_return ok;
}

Task<bool> recover(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  Json params = Json::object();
  params["Filters"] = filters({{"launch-template-name", name}});
  ApiResult answer = co_await c.call("ec2", "DescribeLaunchTemplates", params);
  if (!answer) co_return c.fail(answer.error(), "looking for");
  const Json found = answer->value("LaunchTemplates", Json::array());
  if (found.empty()) co_return true;
  c.state["id"] = text_at(found[0], "LaunchTemplateId");
  c.state["name"] = name;
  co_return true;
}

void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>& unknown, std::vector<std::string>&) {
  if (!prior.is_object()) return;
  const bool is_new = data_changed(prior, planned);
  if (is_new) unknown.push_back("latest_version");
  const bool moves = is_new || prior["default_version"] != prior["latest_version"];
  if (moves && flag_at(planned, "update_default_version")) unknown.push_back("default_version");
}

}  // namespace

ResourceType launch_template() {
  ResourceType type(kNoData);
  type.name = "aws_launch_template";
  type.schema_version = 1;
  type.table = kTable;
  type.title = "EC2 Launch Template";
  type.tags = TagStyle::kEc2;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.reads = "ec2:DescribeLaunchTemplateVersions ec2:DescribeLaunchTemplates";
  type.changes =
      "ec2:CreateLaunchTemplate ec2:CreateLaunchTemplateVersion ec2:DeleteLaunchTemplate "
      "ec2:ModifyLaunchTemplate";
  return type;
}

}  // namespace terrace::aws::types::aws_launch_template
