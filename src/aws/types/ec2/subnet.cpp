// aws_subnet
#include "aws/types/common.h"

namespace terrace::aws::types::aws_subnet {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  assign_ipv6_address_on_creation bool o
  availability_zone string oc new
  availability_zone_id string oc new conflicts=availability_zone
  cidr_block string oc new is=network4
  customer_owned_ipv4_pool string o with=map_customer_owned_ip_on_launch|outpost_arn
  enable_dns64 bool o
  enable_lni_at_device_index number o is=not_zero
  enable_resource_name_dns_a_record_on_launch bool o api=- zero
  enable_resource_name_dns_aaaa_record_on_launch bool o api=- zero
  id string oc api=-
  ipv4_ipam_pool_id string o new conflicts=customer_owned_ipv4_pool
  ipv4_netmask_length number o new conflicts=cidr_block with=ipv4_ipam_pool_id
  ipv6_cidr_block string oc is=network6
  ipv6_cidr_block_association_id string c
  ipv6_ipam_pool_id string o new
  ipv6_native bool o new
  ipv6_netmask_length number o new conflicts=ipv6_cidr_block with=ipv6_ipam_pool_id
  map_customer_owned_ip_on_launch bool o with=customer_owned_ipv4_pool|outpost_arn
  map_public_ip_on_launch bool o
  outpost_arn string o new is=arn
  owner_id string c
  private_dns_hostname_type_on_launch string oc api=- one_of=ip-name|resource-name
  region string oc new api=-
  include tags
  vpc_id string r new
  timeouts create=10m delete=20m
)";

// Attributes that ModifySubnetAttribute sets, one a call, with the API's default after a create.
struct Flag {
  const char* attribute;
  const char* parameter;
};
constexpr Flag kFlags[] = {
    {"map_public_ip_on_launch", "MapPublicIpOnLaunch"},
    {"assign_ipv6_address_on_creation", "AssignIpv6AddressOnCreation"},
    {"enable_dns64", "EnableDns64"},
    {"enable_resource_name_dns_a_record_on_launch", "EnableResourceNameDnsARecordOnLaunch"},
    {"enable_resource_name_dns_aaaa_record_on_launch", "EnableResourceNameDnsAAAARecordOnLaunch"},
};

// What a subnet on an Outpost has beside them.
Task<bool> set_outpost(Context& c, bool created) {
  Json none = Json::object();
  const Json& before = created ? none : c.prior;
  std::vector<Json> changes;
  bool owned = flag_at(c.planned, "map_customer_owned_ip_on_launch");
  if (owned != flag_at(before, "map_customer_owned_ip_on_launch") || (owned && c.changed("customer_owned_ipv4_pool"))) {
    Json change = one_member("MapCustomerOwnedIpOnLaunch", one_member("Value", owned));
    if (owned) change["CustomerOwnedIpv4Pool"] = c.planned["customer_owned_ipv4_pool"];
    changes.push_back(std::move(change));
  }
  const Json& index = c.planned["enable_lni_at_device_index"];
  if (c.changed("enable_lni_at_device_index"))
    changes.push_back(index.is_number() && index != Json(0)
                          ? one_member("EnableLniAtDeviceIndex", index)
                          : one_member("DisableLniAtDeviceIndex", one_member("Value", true)));
  for (Json& params : changes) {
    params["SubnetId"] = c.state["id"];
    ApiResult done = co_await c.call("ec2", "ModifySubnetAttribute", std::move(params));
    if (!done) co_return c.fail(done.error(), "updating");
  }
  co_return true;
}

Task<bool> set_flags(Context& c, bool created) {
  for (const Flag& flag : kFlags) {
    bool wanted = flag_at(c.planned, flag.attribute);
    bool is = !created && flag_at(c.prior, flag.attribute);
    if (wanted == is) continue;
    Json params = Json::object();
    params["SubnetId"] = c.state["id"];
    params[flag.parameter] = Json::object();
    params[flag.parameter]["Value"] = wanted;
    ApiResult done = co_await c.call("ec2", "ModifySubnetAttribute", params);
    if (!done) co_return c.fail(done.error(), "updating");
  }
  std::string type = text_at(c.planned, "private_dns_hostname_type_on_launch");
  bool differs =
      created ? !type.empty() && type != "ip-name" : !type.empty() && c.changed("private_dns_hostname_type_on_launch");
  if (differs) {
    Json params = Json::object();
    params["SubnetId"] = c.state["id"];
    params["PrivateDnsHostnameTypeOnLaunch"] = type;
    ApiResult done = co_await c.call("ec2", "ModifySubnetAttribute", params);
    if (!done) co_return c.fail(done.error(), "updating");
  }
  bool ok = co_await set_outpost(c, created);
  co_return ok;
}

Task<bool> create(Context& c) {
  Json made;
  bool ok = co_await create_ec2(c, "CreateSubnet", "Subnet", "SubnetId", "subnet", false, made);
  if (ok) ok = co_await wait_while_pending(c, kSubnets, made);
  if (ok) ok = co_await set_flags(c, true);
  co_return ok;
}

// Of an association that is no more.
bool going(const std::string& status) {
  return status == "disassociating" || status == "disassociated" || status == "failing" || status == "failed";
}

Task<bool> read(Context& c) {
  Json subnet;
  bool ok = co_await read_ec2(c, kSubnets, subnet);
  if (!ok || c.state.is_null()) co_return ok;
  c.state["arn"] =
      text_at(subnet, "SubnetArn").empty() ? ec2_arn(c, "subnet", c.text("id")) : text_at(subnet, "SubnetArn");
  c.state["ipv6_cidr_block_association_id"] = "";
  c.state["ipv6_cidr_block"] = "";
  for (const Json& association : subnet.value("Ipv6CidrBlockAssociationSet", Json::array())) {
    if (going(text_at(association.value("Ipv6CidrBlockState", Json::object()), "State"))) continue;
    c.state["ipv6_cidr_block_association_id"] = text_at(association, "AssociationId");
    c.state["ipv6_cidr_block"] = text_at(association, "Ipv6CidrBlock");
  }
  const Json names = subnet.value("PrivateDnsNameOptionsOnLaunch", Json::object());
  if (names.contains("HostnameType")) c.state["private_dns_hostname_type_on_launch"] = names["HostnameType"];
  for (const auto& [attribute, member] :
       {std::pair("enable_resource_name_dns_a_record_on_launch", "EnableResourceNameDnsARecord"),
        std::pair("enable_resource_name_dns_aaaa_record_on_launch", "EnableResourceNameDnsAAAARecord")}) {
    if (!c.state[attribute].is_null() || flag_at(names, member)) c.state[attribute] = flag_at(names, member);
  }
  co_return true;
}

// Waits until the association of an IPv6 block is made, or taken away.
Task<bool> wait_for_ipv6(Context& c, const std::string& association, bool made) {
  std::string id = c.text("id");
  for (Wait wait(c);;) {
    Result<Json, ApiError> subnet = co_await c.describe(kSubnets, id);
    if (!subnet) co_return c.fail(subnet.error(), "waiting for the IPv6 block of");
    std::string status = "disassociated";
    std::string reason;
    for (const Json& each : subnet->value("Ipv6CidrBlockAssociationSet", Json::array())) {
      if (text_at(each, "AssociationId") != association) continue;
      const Json state = each.value("Ipv6CidrBlockState", Json::object());
      status = text_at(state, "State");
      reason = text_at(state, "StatusMessage");
    }
    if (made && status == "failed")
      co_return c.fail("associating an IPv6 block with",
                       "AWS reports the state \"failed\"" + (reason.empty() ? "" : ": " + reason));
    if (made ? status != "associating" && !going(status) : status == "disassociated") co_return true;
    if (wait.is_over("waiting for the IPv6 block of", "it is still " + status)) co_return false;
    co_await wait.pause();
  }
}

// A subnet has one IPv6 block: the old one goes before the new one comes.
Task<bool> change_ipv6(Context& c) {
  std::string old = text_at(c.prior, "ipv6_cidr_block_association_id");
  if (!old.empty()) {
    Json params = Json::object();
    params["AssociationId"] = old;
    ApiResult done = co_await c.call("ec2", "DisassociateSubnetCidrBlock", params);
    if (!done && !is_code(done.error(), {"InvalidSubnetCidrBlockAssociationID.NotFound"}))
      co_return c.fail(done.error(), "disassociating the IPv6 block from");
    bool gone = co_await wait_for_ipv6(c, old, false);
    if (!gone) co_return false;
  }
  if (text_at(c.planned, "ipv6_cidr_block").empty()) co_return true;
  Json params = Json::object();
  params["SubnetId"] = c.state["id"];
  params["Ipv6CidrBlock"] = c.planned["ipv6_cidr_block"];
  ApiResult made = co_await c.call("ec2", "AssociateSubnetCidrBlock", params);
  if (!made) co_return c.fail(made.error(), "associating an IPv6 block with");
  std::string id = text_at(made->value("Ipv6CidrBlockAssociation", Json::object()), "AssociationId");
  bool ok = co_await wait_for_ipv6(c, id, true);
  co_return ok;
}

// Instances get addresses of an IPv6 block only while there is one.
Task<bool> update(Context& c) {
  bool block = c.changed("ipv6_cidr_block");
  bool assigns = flag_at(c.planned, "assign_ipv6_address_on_creation");
  bool ok = true;
  if (block && !assigns) ok = co_await set_flags(c, false);
  if (ok && block) ok = co_await change_ipv6(c);
  if (ok && (!block || assigns)) ok = co_await set_flags(c, false);
  co_return ok;
}

// Another IPv6 block is another association.
void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>& unknown, std::vector<std::string>&) {
  if (prior.is_object() && prior["ipv6_cidr_block"] != planned["ipv6_cidr_block"])
    unknown.push_back("ipv6_cidr_block_association_id");
}

Task<bool> remove(Context& c) {
  std::string id = c.text("id");
  bool ok = co_await remove_ec2(c, "DeleteSubnet", "SubnetId", id, "InvalidSubnetID.NotFound", "DependencyViolation");
  co_return ok;
}

// A VPC has a block of addresses in one subnet only.
Task<bool> recover(Context& c) {
  Json params = Json::object();
  params["Filters"] =
      filters({{"vpc-id", text_at(c.planned, "vpc_id")}, {"cidr-block", text_at(c.planned, "cidr_block")}});
  ApiResult answer = co_await c.call("ec2", "DescribeSubnets", params);
  if (!answer) co_return c.fail(answer.error(), "looking for");
  const Json found = answer->value("Subnets", Json::array());
  if (!found.empty() && has_planned_tags(c, found[0].value("Tags", Json::array())))
    c.state["id"] = text_at(found[0], "SubnetId");
  co_return true;
}

}  // namespace

ResourceType subnet() {
  ResourceType type(kNoData);
  type.name = "aws_subnet";
  type.schema_version = 1;
  type.table = kTable;
  type.title = "EC2 Subnet";
  type.tags = TagStyle::kEc2;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.reads = "ec2:DescribeSubnets";
  type.changes =
      "ec2:AssociateSubnetCidrBlock ec2:CreateSubnet ec2:DeleteSubnet ec2:DisassociateSubnetCidrBlock "
      "ec2:ModifySubnetAttribute";
  return type;
}

}  // namespace terrace::aws::types::aws_subnet
