// aws_instance: its table, and how it is read.
#include "aws/types/ec2/instance.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/types/found.h"
#include "base/encoding.h"
#include "diag/utf8.h"

namespace terrace::aws::types {

const Kind kInstances{.service = "ec2",
                      .operation = "DescribeInstances",
                      .filter = "instance-id",
                      .parameter = "",
                      .result = "Reservations",
                      .id = "InstanceId",
                      .inside = "Instances"};

namespace {

constexpr const char* kInstanceTable = R"(
  ami string oc new api=ImageId any_with=launch_template
  arn string c api=-
  associate_public_ip_address bool oc new api=-
  availability_zone string oc new api=-
  disable_api_stop bool oc
  disable_api_termination bool oc
  ebs_optimized bool oc new
  enable_primary_ipv6 bool oc
  force_destroy bool o default=false api=-
  get_password_data bool o default=false api=-
  hibernation bool o new api=- zero
  host_id string oc new api=-
  host_resource_group_arn string oc api=-
  iam_instance_profile string oc api=-
  id string oc api=-
  instance_initiated_shutdown_behavior string oc
  instance_lifecycle string c
  instance_state string c api=-
  instance_type string oc any_with=launch_template
  ipv6_address_count number oc
  ipv6_addresses list(string) oc new api=- is=address6 conflicts=ipv6_address_count
  key_name string oc new
  monitoring bool oc api=-
  outpost_arn string c
  password_data string c api=-
  placement_group string oc new api=- conflicts=placement_group_id|host_resource_group_arn
  placement_group_id string oc new api=- conflicts=host_resource_group_arn
  placement_partition_number number oc new api=-
  primary_network_interface_id string c api=-
  private_dns string c api=PrivateDnsName
  private_ip string oc new api=PrivateIpAddress is=address4
  public_dns string c api=PublicDnsName
  public_ip string c api=PublicIpAddress
  region string oc new api=-
  secondary_private_ips set(string) oc api=- is=address4
  security_groups set(string) oc new api=-
  source_dest_check bool o default=true
  spot_instance_request_id string c
  subnet_id string oc new
  include tags
  tenancy string oc new api=- one_of=default|dedicated|host
  user_data string o api=-
  user_data_base64 string oc api=- conflicts=user_data is=base64
  user_data_replace_on_change bool o default=false api=-
  volume_tags map(string) o api=-
  vpc_security_group_ids set(string) oc api=-
  block capacity_reservation_specification list max=1 computed {
    capacity_reservation_preference string o one_of=open|none|capacity-reservations-only
    block capacity_reservation_target list max=1 {
      capacity_reservation_id string o
      capacity_reservation_resource_group_arn string o conflicts=capacity_reservation_id is=arn
    }
  }
  block cpu_options list max=1 computed {
    amd_sev_snp string oc new one_of=enabled|disabled
    core_count number oc
    nested_virtualization string oc one_of=enabled|disabled
    threads_per_core number oc
  }
  block credit_specification list max=1 computed {
    cpu_credits string o one_of=standard|unlimited
  }
  block ebs_block_device set api=- computed {
    delete_on_termination bool o default=true
    device_name string r
    encrypted bool oc
    iops number oc
    kms_key_id string oc
    snapshot_id string oc
    tags map(string) o
    tags_all map(string) oc
    throughput number oc
    volume_id string c
    volume_size number oc
    volume_type string oc one_of=standard|io1|io2|gp2|sc1|st1|gp3
  }
  block enclave_options list max=1 computed {
    enabled bool oc new
  }
  block ephemeral_block_device set new api=- computed {
    device_name string r
    no_device bool o
    virtual_name string o
  }
  block instance_market_options list max=1 new computed {
    market_type string oc one_of=spot|capacity-block|interruptible-capacity-reservation
    block spot_options list max=1 {
      instance_interruption_behavior string oc one_of=hibernate|stop|terminate
      max_price string oc
      spot_instance_type string oc one_of=one-time|persistent
      valid_until string oc is=rfc3339
    }
  }
  block launch_template list max=1 {
    id string oc new api=LaunchTemplateId one_with=name is=template_id
    name string oc new api=LaunchTemplateName is=template_name length=3..
    version string o default="$Default" length=1..255
  }
  block maintenance_options list max=1 computed {
    auto_recovery string oc one_of=default|disabled
  }
  block metadata_options list max=1 computed {
    http_endpoint string o default="enabled" one_of=enabled|disabled
    http_protocol_ipv6 string o default="disabled" one_of=enabled|disabled
    http_put_response_hop_limit number oc range=1..64
    http_tokens string oc one_of=optional|required
    instance_metadata_tags string oc one_of=enabled|disabled
  }
  block network_interface set new api=- computed conflicts=associate_public_ip_address|subnet_id|private_ip|secondary_private_ips|vpc_security_group_ids|security_groups|ipv6_addresses|ipv6_address_count {
    delete_on_termination bool o default=false
    device_index number r
    network_card_index number o default=0
    network_interface_id string r
  }
  block primary_network_interface list max=1 new api=- computed conflicts=associate_public_ip_address|subnet_id|private_ip|secondary_private_ips|vpc_security_group_ids|security_groups|ipv6_addresses|ipv6_address_count|network_interface {
    delete_on_termination bool c
    network_interface_id string r
  }
  block private_dns_name_options list max=1 computed {
    enable_resource_name_dns_a_record bool oc api=EnableResourceNameDnsARecord
    enable_resource_name_dns_aaaa_record bool oc api=EnableResourceNameDnsAAAARecord
    hostname_type string oc one_of=ip-name|resource-name
  }
  block root_block_device list max=1 api=- computed {
    delete_on_termination bool o default=true
    device_name string c
    encrypted bool oc new
    iops number oc
    kms_key_id string oc new
    tags map(string) o
    tags_all map(string) oc
    throughput number oc
    volume_id string c
    volume_size number oc
    volume_type string oc one_of=standard|io1|io2|gp2|sc1|st1|gp3
  }
  block secondary_network_interface set new computed api=SecondaryInterfaces {
    delete_on_termination bool o default=true
    device_index number o default=0
    interface_type string o default="secondary" one_of=secondary
    mac_address string c
    network_card_index number r
    private_ip_address_count number o default=1
    private_ip_addresses list(string) c
    secondary_interface_id string c
    secondary_network_id string c
    secondary_subnet_id string r
    source_dest_check bool c
    status string c
  }
  timeouts create=10m delete=20m read=15m update=10m
)";

constexpr Kind kCredits{.service = "ec2",
                        .operation = "DescribeInstanceCreditSpecifications",
                        .filter = "",
                        .parameter = "InstanceIds",
                        .result = "InstanceCreditSpecifications",
                        .id = "InstanceId",
                        .is_optional = true};

// The tags of a volume that are the configuration's: without the provider's defaults, unless `given` repeats them.
Json own_tags(Context& c, const Json& volume, const Json& given) {
  Json own = Json::object();
  const Json found = shown_tags(c, volume.value("Tags", Json::array()));
  for (const auto& [key, value] : found.items()) {
    auto fallback = c.backend.default_tags.find(key);
    bool repeated = given.is_object() && given.contains(key);
    if (fallback == c.backend.default_tags.end() || value != Json(fallback->second) || repeated) own[key] = value;
  }
  return own;
}

void put_volume_tags(Context& c, const Json& volume, Json& block) {
  const Json given = block.value("tags", Json());
  block["tags_all"] = shown_tags(c, volume.value("Tags", Json::array()));
  if (given.is_object() && c.state["volume_tags"].empty()) block["tags"] = own_tags(c, volume, given);
}

// What a device's volume is, into its block.
void put_volume(Context& c, const Json& mapping, const Json& volume, Json& block) {
  block["device_name"] = text_at(mapping, "DeviceName");
  block["volume_id"] = text_at(volume, "VolumeId");
  block["delete_on_termination"] = flag_at(mapping.value("Ebs", Json::object()), "DeleteOnTermination");
  block["encrypted"] = flag_at(volume, "Encrypted");
  block["kms_key_id"] = text_at(volume, "KmsKeyId");
  block["volume_size"] = volume.value("Size", Json(0));
  block["volume_type"] = text_at(volume, "VolumeType");
  block["iops"] = volume.value("Iops", Json(0));
  block["throughput"] = volume.value("Throughput", Json(0));
  put_volume_tags(c, volume, block);
}

// The blocks of devices, from the volumes behind them. Where the configuration has ebs_block_device, a volume that was
// attached beside it is none of the instance's own, unless `every` is wanted.
Task<bool> read_devices(Context& c, const Json& instance, bool every) {
  std::string root = text_at(instance, "RootDeviceName");
  const Json before_root = only_block(c.state, "root_block_device");
  const Json before = c.state["ebs_block_device"].is_array() ? c.state["ebs_block_device"] : Json::array();
  Json roots = Json::array(), devices = Json::array();
  for (const Json& mapping : instance.value("BlockDeviceMappings", Json::array())) {
    std::string name = text_at(mapping, "DeviceName");
    bool is_root = name == root;
    Json block = is_root ? before_root : Json::object();
    bool is_own = is_root || every || before.empty();
    for (const Json& device : before) {
      if (is_root || device.value("device_name", Json()) != Json(name)) continue;
      block = device;
      is_own = true;
    }
    if (!is_own) continue;
    std::string id = text_at(mapping.value("Ebs", Json::object()), "VolumeId");
    Result<Json, ApiError> volume = co_await c.describe(kVolumes, id);
    if (!volume) co_return c.fail(volume.error(), "reading the volumes of");
    if (volume->is_null()) continue;
    put_volume(c, mapping, *volume, block);
    if (is_root && c.state["volume_tags"].is_object())
      c.state["volume_tags"] = own_tags(c, *volume, c.state["volume_tags"]);
    if (!is_root) block["snapshot_id"] = text_at(*volume, "SnapshotId");
    (is_root ? roots : devices).push_back(std::move(block));
  }
  c.state["root_block_device"] = std::move(roots);
  c.state["ebs_block_device"] = std::move(devices);
  co_return true;
}

// An attribute that DescribeInstances does not tell. AWS answers for one instance and attribute at a time, so only
// those are asked for that the configuration or an import wants.
Task<bool> read_instance_attribute(Context& c, const char* attribute, const char* member, Json& value) {
  Json params = Json::object();
  params["InstanceId"] = c.text("id");
  params["Attribute"] = attribute;
  ApiResult found = co_await c.backend.batches().share("ec2", "DescribeInstanceAttribute", std::move(params), c.region);
  if (!found) co_return c.fail(found.error(), "reading an attribute of");
  value = found->value(member, Json::object()).value("Value", Json());
  co_return true;
}

Task<bool> read_attributes(Context& c, bool every) {
  Json value;
  for (const auto& [name, attribute, member] :
       {std::tuple("disable_api_termination", "disableApiTermination", "DisableApiTermination"),
        std::tuple("disable_api_stop", "disableApiStop", "DisableApiStop")}) {
    if (!every && !flag_at(c.state, name)) {
      c.state[name] = false;
      continue;
    }
    bool ok = co_await read_instance_attribute(c, attribute, member, value);
    if (!ok) co_return false;
    c.state[name] = value.is_boolean() ? value : Json(false);
  }
  std::string behavior = text_at(c.state, "instance_initiated_shutdown_behavior");
  if (every || (!behavior.empty() && behavior != "stop")) {
    bool ok = co_await read_instance_attribute(c, "instanceInitiatedShutdownBehavior",
                                               "InstanceInitiatedShutdownBehavior", value);
    if (!ok) co_return false;
    c.state["instance_initiated_shutdown_behavior"] = value.is_string() ? value : Json("stop");
  } else {
    c.state["instance_initiated_shutdown_behavior"] = "stop";
  }
  bool encoded = !text_at(c.state, "user_data_base64").empty();
  if (!every && !encoded && text_at(c.state, "user_data").empty()) co_return true;
  bool ok = co_await read_instance_attribute(c, "userData", "UserData", value);
  if (!ok) co_return false;
  std::string now = value.is_string() ? value.get<std::string>() : std::string();
  if (!now.empty() && encoded_data(text_at(c.state, "user_data")) == now) co_return true;
  if (encoded) {
    if (base64_decode(now) != base64_decode(text_at(c.state, "user_data_base64"))) c.state["user_data_base64"] = now;
  } else if (!now.empty() || c.state["user_data"].is_string()) {
    // Bytes that are not text, or that would be decoded a second time, stay in base64.
    const std::string text = base64_decode(now).value_or(now);
    c.state["user_data"] = find_bad_utf8(text) == std::string::npos && encoded_data(text) == now ? text : now;
  }
  co_return true;
}

void read_instance_placement(Context& c, const Json& placement) {
  for (const auto& [name, member] :
       {std::pair("availability_zone", "AvailabilityZone"), std::pair("tenancy", "Tenancy"),
        std::pair("host_id", "HostId"), std::pair("host_resource_group_arn", "HostResourceGroupArn"),
        std::pair("placement_group", "GroupName"), std::pair("placement_group_id", "GroupId")}) {
    c.state[name] = text_at(placement, member);
  }
  if (text_at(c.state, "tenancy").empty()) c.state["tenancy"] = "default";
  c.state["placement_partition_number"] = placement.value("PartitionNumber", Json(0));
}

void read_instance_network(Context& c, const Json& instance) {
  Json interface = first_interface(instance);
  c.state["primary_network_interface_id"] = text_at(interface, "NetworkInterfaceId");
  if (c.state["associate_public_ip_address"].is_null())
    c.state["associate_public_ip_address"] = !text_at(instance, "PublicIpAddress").empty();
  Json secondary = Json::array(), six = Json::array();
  for (const Json& address : interface.value("PrivateIpAddresses", Json::array())) {
    if (!flag_at(address, "Primary")) secondary.push_back(text_at(address, "PrivateIpAddress"));
  }
  bool primary = false;
  for (const Json& address : interface.value("Ipv6Addresses", Json::array())) {
    six.push_back(text_at(address, "Ipv6Address"));
    primary = primary || flag_at(address, "IsPrimaryIpv6");
  }
  c.state["secondary_private_ips"] = std::move(secondary);
  c.state["ipv6_address_count"] = six.size();
  c.state["ipv6_addresses"] = std::move(six);
  c.state["enable_primary_ipv6"] = primary;
  Json groups = Json::array();
  for (const Json& group : instance.value("SecurityGroups", Json::array())) groups.push_back(group["GroupId"]);
  if (groups.empty()) {
    for (const Json& group : interface.value("Groups", Json::array())) groups.push_back(group["GroupId"]);
  }
  c.state["vpc_security_group_ids"] = std::move(groups);
  if (c.state["security_groups"].is_null()) c.state["security_groups"] = Json::array();
  Json blocks = Json::array(), first = Json::array();
  for (const Json& each : instance.value("NetworkInterfaces", Json::array())) {
    const Json attachment = each.value("Attachment", Json::object());
    Json block = Json::object();
    block["network_interface_id"] = text_at(each, "NetworkInterfaceId");
    block["delete_on_termination"] = flag_at(attachment, "DeleteOnTermination");
    if (attachment.value("DeviceIndex", Json()) == Json(0)) first.push_back(block);
    block["device_index"] = attachment.value("DeviceIndex", Json(0));
    block["network_card_index"] = attachment.value("NetworkCardIndex", Json(0));
    blocks.push_back(std::move(block));
  }
  if (!c.state["network_interface"].empty()) c.state["network_interface"] = std::move(blocks);
  c.state["primary_network_interface"] = std::move(first);
}

// Secondary interfaces with the members that they were asked for by.
Json with_flat_secondaries(Json instance) {
  if (!instance.contains("SecondaryInterfaces")) return instance;
  for (Json& each : instance["SecondaryInterfaces"]) {
    const Json attachment = object_at(each, "Attachment");
    each.insert(attachment.begin(), attachment.end());
    each["PrivateIpAddressCount"] = list_at(each, "PrivateIpAddresses").size();
  }
  return instance;
}

// In the default VPC groups go by their names, too.
Task<bool> read_group_names(Context& c, const Json& instance) {
  Result<Json, ApiError> vpc = co_await c.describe(kVpcs, text_at(instance, "VpcId"));
  if (!vpc) co_return c.fail(vpc.error(), "reading the VPC of");
  Json names = Json::array();
  if (vpc->is_object() && flag_at(*vpc, "IsDefault")) {
    for (const Json& group : instance.value("SecurityGroups", Json::array())) names.push_back(group["GroupName"]);
  }
  c.state["security_groups"] = std::move(names);
  co_return true;
}

Task<bool> read_password(Context& c) {
  if (text_at(c.state, "password_data").empty()) c.state["password_data"] = "";
  if (!flag_at(c.state, "get_password_data") || !text_at(c.state, "password_data").empty()) co_return true;
  Json params = Json::object();
  params["InstanceId"] = c.state["id"];
  ApiResult found = co_await c.call("ec2", "GetPasswordData", std::move(params));
  if (!found) co_return c.fail(found.error(), "reading the password of");
  c.state["password_data"] = text_at(*found, "PasswordData");
  co_return true;
}

Task<bool> read_as(Context& c, bool every) {
  Result<Json, ApiError> found = co_await c.describe(kInstances, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  const Json& instance = *found;
  std::string lifecycle = instance.is_object() ? text_at(instance.value("State", Json::object()), "Name") : "";
  if (instance.is_null() || lifecycle == "terminated" || lifecycle == "shutting-down") {
    c.state = nullptr;
    co_return true;
  }
  c.state = from_api(c.rows, with_flat_secondaries(instance), c.state, every ? Blocks::kAll : Blocks::kConfigured);
  c.state["tags_all"] = tag_map(instance.value("Tags", Json::array()));
  c.state["arn"] = ec2_arn(c, "instance", c.text("id"));
  c.state["instance_state"] = lifecycle;
  read_instance_placement(c, instance.value("Placement", Json::object()));
  read_instance_network(c, instance);
  std::string monitoring = text_at(instance.value("Monitoring", Json::object()), "State");
  c.state["monitoring"] = monitoring == "enabled" || monitoring == "pending";
  std::string profile = text_at(instance.value("IamInstanceProfile", Json::object()), "Arn");
  c.state["iam_instance_profile"] = profile.substr(profile.rfind('/') + 1);
  bool hibernates = flag_at(instance.value("HibernationOptions", Json::object()), "Configured");
  if (hibernates || c.state["hibernation"].is_boolean()) c.state["hibernation"] = hibernates;
  for (const char* name : {"ami", "instance_lifecycle", "instance_type", "key_name", "outpost_arn", "private_dns",
                           "private_ip", "public_dns", "public_ip", "spot_instance_request_id", "subnet_id"}) {
    if (c.state[name].is_null()) c.state[name] = "";
  }
  // A stopped instance has no public address.
  if (!instance.contains("PublicIpAddress")) c.state["public_ip"] = c.state["public_dns"] = "";
  if (c.state["ebs_optimized"].is_null()) c.state["ebs_optimized"] = false;
  bool ok = co_await read_template_version(c, instance);
  if (ok && (every || !c.state["security_groups"].empty())) ok = co_await read_group_names(c, instance);
  if (ok) ok = co_await read_devices(c, instance, every);
  if (ok) ok = co_await read_attributes(c, every);
  if (!is_burstable(text_at(c.state, "instance_type"))) {
    c.state["credit_specification"] = Json::array();
  } else if (ok) {
    Result<Json, ApiError> credits = co_await c.describe(kCredits, c.text("id"));
    if (!credits) co_return c.fail(credits.error(), "reading the CPU credit option of");
    // A block that leaves the choice to AWS keeps doing so.
    const Json& blocks = c.state["credit_specification"];
    const bool is_left_to_aws = !blocks.empty() && blocks[0]["cpu_credits"].is_null();
    if (credits->is_object() && !is_left_to_aws)
      c.state["credit_specification"] = one_block(one_member("cpu_credits", credits->value("CpuCredits", Json())));
  }
  if (ok) ok = co_await read_password(c);
  co_return ok;
}

Task<bool> refresh_instance(Context& c) {
  bool ok = co_await read_as(c, false);
  co_return ok;
}

// Everything AWS tells, blocks that nobody wrote included.
Task<bool> import_instance(Context& c) {
  bool ok = co_await read_as(c, true);
  if (ok && c.state.is_null()) co_return c.fail("importing", "there is no such instance");
  c.state["region"] = c.region;
  co_return ok;
}

// Plans the devices as they are, but for their tags, whatever else is said of them: as hashicorp/aws documents, their
// volumes are an aws_ebs_volume's to change. False where one is new, gone, or of another snapshot: that takes another
// instance.
bool keep_devices(const Json& before, Json& after) {
  if (before.size() != after.size()) return false;
  for (Json& device : after) {
    const Json* old = nullptr;
    for (const Json& each : before) {
      if (each["device_name"] == device["device_name"]) old = &each;
    }
    if (old == nullptr) return false;
    if (!device["snapshot_id"].is_null() && device["snapshot_id"] != (*old)["snapshot_id"]) return false;
    if (device["tags"].is_null() || device["tags"] == (*old)["tags"]) {
      device = *old;
      continue;
    }
    for (const char* name :
         {"delete_on_termination", "encrypted", "iops", "kms_key_id", "throughput", "volume_size", "volume_type"}) {
      device[name] = (*old)[name];
    }
  }
  return true;
}

// Returns true if the instance gets the same bytes from both values of user_data. Before version 6, hashicorp/aws
// stored their SHA-1.
bool is_same_user_data(const std::string& stored, const std::string& written) {
  const std::string bytes = base64_decode(written).value_or(written);
  return base64_decode(stored).value_or(stored) == bytes || stored == hex_encode(sha1(bytes));
}

void plan_instance(const Json& config, const Json& prior, Json& planned, std::vector<std::string>& unknown,
                   std::vector<std::string>& replace) {
  const std::string type = text_at(planned, "instance_type");
  if (!type.empty() && !is_burstable(type)) planned["credit_specification"] = Json::array();
  if (!prior.is_object()) return;
  // An instance always has a group: without one it gets the default group of its VPC.
  if (planned["vpc_security_group_ids"] == Json::array())
    planned["vpc_security_group_ids"] = prior["vpc_security_group_ids"];
  Json& credits = planned["credit_specification"];
  if (credits.is_array() && !credits.empty() && text_at(credits[0], "cpu_credits").empty())
    credits = prior["credit_specification"];
  if (prior["ipv6_address_count"] != planned["ipv6_address_count"]) unknown.push_back("ipv6_addresses");
  if (has_own_interfaces(config)) planned["source_dest_check"] = prior["source_dest_check"];
  if (config["user_data"].is_string() && prior["user_data_base64"].is_string()) planned["user_data_base64"] = nullptr;
  if (config["user_data"].is_string() && is_same_user_data(text_at(prior, "user_data"), text_at(planned, "user_data")))
    planned["user_data"] = prior["user_data"];
  bool data = prior["user_data"] != planned["user_data"] || prior["user_data_base64"] != planned["user_data_base64"];
  if (data && flag_at(planned, "user_data_replace_on_change")) {
    for (const char* name : {"user_data", "user_data_base64"}) {
      if (prior[name] != planned[name]) replace.push_back(name);
    }
  }
  if (!keep_devices(prior["ebs_block_device"], planned["ebs_block_device"])) replace.push_back("ebs_block_device");
  if (flag_at(prior, "enable_primary_ipv6") && planned["enable_primary_ipv6"] == Json(false))
    replace.push_back("enable_primary_ipv6");
  // Starting again brings another public address.
  if (data || prior["instance_type"] != planned["instance_type"]) {
    unknown.push_back("public_ip");
    unknown.push_back("public_dns");
  }
}

std::string tags_problem(const Json& config) {
  if (config["volume_tags"].is_null()) return "";
  for (const char* block : {"root_block_device", "ebs_block_device"}) {
    for (const Json& device : config[block]) {
      if (!device["tags"].is_null())
        return fmt::format("volume_tags can't be set together with tags in {}. Remove one of them.", block);
    }
  }
  return "";
}

}  // namespace

bool is_burstable(const std::string& instance_type) {
  return instance_type.size() > 1 && instance_type[0] == 't' && instance_type[1] >= '2' && instance_type[1] <= '9';
}

std::string encoded_data(const std::string& text) {
  return base64_decode(text) ? text : base64_encode(text);
}

Json only_block(const Json& attributes, const char* name) {
  auto found = attributes.find(name);
  bool given = found != attributes.end() && found->is_array() && !found->empty() && found->at(0).is_object();
  return given ? found->at(0) : Json::object();
}

bool has_own_interfaces(const Json& attributes) {
  return !only_block(attributes, "network_interface").empty() ||
         !only_block(attributes, "primary_network_interface").empty();
}

std::string volume_of_device(const Json& instance, const std::string& device) {
  for (const Json& mapping : instance.value("BlockDeviceMappings", Json::array())) {
    if (text_at(mapping, "DeviceName") == device) return text_at(mapping.value("Ebs", Json::object()), "VolumeId");
  }
  return {};
}

Json first_interface(const Json& instance) {
  for (const Json& each : instance.value("NetworkInterfaces", Json::array())) {
    if (each.value("Attachment", Json::object()).value("DeviceIndex", Json()) == Json(0)) return each;
  }
  return Json::object();
}

ResourceType instance() {
  ResourceType type(HeldData{"the instance", "id", "disable_api_termination"});
  type.name = "aws_instance";
  type.schema_version = 2;
  type.table = kInstanceTable;
  type.title = "EC2 Instance";
  type.tags = TagStyle::kEc2;
  type.create = launch_instance;
  type.read = refresh_instance;
  type.update = update_instance;
  type.remove = terminate_instance;
  type.recover = recover_instance;
  type.import = import_instance;
  type.plan = plan_instance;
  type.replaces = find_replacing_changes;
  type.checks = {{"", "volume_tags root_block_device ebs_block_device", tags_problem}};
  type.reads =
      "ec2:DescribeInstanceAttribute ec2:DescribeInstanceCreditSpecifications ec2:DescribeInstanceTypes "
      "ec2:DescribeInstances ec2:DescribeLaunchTemplateVersions ec2:DescribeVolumes ec2:DescribeVpcs "
      "ec2:GetPasswordData";
  type.changes =
      "ec2:AssignIpv6Addresses ec2:AssignPrivateIpAddresses ec2:AssociateIamInstanceProfile "
      "ec2:CancelSpotInstanceRequests "
      "ec2:CreateTags ec2:DeleteTags ec2:DescribeIamInstanceProfileAssociations ec2:DescribeImages "
      "ec2:DescribeVolumesModifications "
      "ec2:DisassociateIamInstanceProfile ec2:ModifyInstanceAttribute "
      "ec2:ModifyInstanceCapacityReservationAttributes ec2:ModifyInstanceCpuOptions "
      "ec2:ModifyInstanceCreditSpecification ec2:ModifyInstanceMaintenanceOptions "
      "ec2:ModifyInstanceMetadataOptions ec2:ModifyInstancePlacement ec2:ModifyNetworkInterfaceAttribute "
      "ec2:ModifyPrivateDnsNameOptions ec2:ModifyVolume ec2:MonitorInstances "
      "ec2:ReplaceIamInstanceProfileAssociation ec2:RunInstances ec2:StartInstances ec2:StopInstances "
      "ec2:TerminateInstances ec2:UnassignIpv6Addresses ec2:UnassignPrivateIpAddresses ec2:UnmonitorInstances";
  return type;
}

}  // namespace terrace::aws::types
