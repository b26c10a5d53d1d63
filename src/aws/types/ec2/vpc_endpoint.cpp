// aws_vpc_endpoint
#include <algorithm>

#include "aws/types/common.h"

namespace terrace::aws::types::aws_vpc_endpoint {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  auto_accept bool o api=-
  cidr_blocks list(string) c api=-
  dns_entry list(object({dns_name=string,hosted_zone_id=string})) c api=-
  id string oc api=-
  ip_address_type string oc one_of=ipv4|dualstack|ipv6
  network_interface_ids set(string) c
  owner_id string c
  policy string oc policy api=PolicyDocument is=json
  prefix_list_id string c api=-
  private_dns_enabled bool oc
  region string oc new api=-
  requester_managed bool c
  resource_configuration_arn string o new is=arn
  route_table_ids set(string) oc
  security_group_ids set(string) oc api=SecurityGroupIds
  service_name string o new conflicts=resource_configuration_arn
  service_network_arn string o new conflicts=service_name is=arn
  service_region string oc new
  state string c
  subnet_ids set(string) oc
  include tags
  vpc_endpoint_type string o new default="Gateway" one_of=Gateway|GatewayLoadBalancer|Interface|Resource|ServiceNetwork
  vpc_id string r new
  block dns_options list max=1 {
    dns_record_ip_type string oc one_of=ipv4|dualstack|ipv6|service-defined
    private_dns_only_for_inbound_resolver_endpoint bool o
    private_dns_preference string oc one_of=ALL_DOMAINS|VERIFIED_DOMAINS_ONLY|VERIFIED_DOMAINS_AND_SPECIFIED_DOMAINS|SPECIFIED_DOMAINS_ONLY
    private_dns_specified_domains set(string) oc
  }
  block subnet_configuration set api=SubnetConfigurations {
    ipv4 string o
    ipv6 string o
    subnet_id string o
  }
  timeouts create=10m delete=10m update=10m
)";

// Gateway endpoints route to a prefix list of the region, by the service's name.
constexpr Kind kPrefixLists{"ec2", "DescribePrefixLists", "prefix-list-name", "", "PrefixLists", "PrefixListName"};

// Accepts the connection to a service of one's own, which waits for its owner.
Task<bool> accept(Context& c) {
  Json params = Json::object();
  params["Filters"] = filters({{"service-name", text_at(c.planned, "service_name")}});
  ApiResult services = co_await c.call("ec2", "DescribeVpcEndpointServiceConfigurations", std::move(params));
  if (!services) co_return c.fail(services.error(), "looking for the service of");
  const Json found = services->value("ServiceConfigurations", Json::array());
  if (found.empty())
    co_return c.fail(
        "accepting",
        "its service belongs to another account. Remove auto_accept, and ask the owner to accept the connection");
  params = one_member("ServiceId", found[0]["ServiceId"]);
  params["VpcEndpointIds"] = Json::array({c.state["id"]});
  ApiResult done = co_await c.call("ec2", "AcceptVpcEndpointConnections", std::move(params));
  if (!done) co_return c.fail(done.error(), "accepting");
  co_return true;
}

// Until it is made, or its service's owner is to accept it; names in the VPC lead to it only then.
Task<bool> wait_until_available(Context& c) {
  std::string id = c.text("id");
  bool accepted = false;
  for (Wait wait(c);;) {
    Result<Json, ApiError> endpoint = co_await c.describe(kVpcEndpoints, id);
    if (!endpoint) co_return c.fail(endpoint.error(), "waiting for");
    std::string status = endpoint->is_object() ? text_at(*endpoint, "State") : "pending";
    if (!status.empty()) status[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(status[0])));
    if (status == "available") co_return true;
    if (status == "pendingAcceptance") {
      if (!flag_at(c.planned, "auto_accept")) co_return true;
      if (!accepted) accepted = co_await accept(c);
      if (!accepted) co_return false;
    } else if (status != "pending") {
      const Json why = endpoint->value("LastError", Json::object());
      co_return c.fail("waiting for", "it is " + status + ": " + text_at(why, "Message"));
    }
    if (wait.is_over("waiting for", "it is still " + status)) co_return false;
    co_await wait.pause();
  }
}

// Left out, this is true for AWS, which then wants a gateway endpoint of S3 beside it; for hashicorp/aws it is false.
void complete_dns_options(Context& c) {
  std::string service = text_at(c.planned, "service_name");
  if (!service.ends_with(".s3") || text_at(c.planned, "vpc_endpoint_type") != "Interface") return;
  for (Json& block : c.planned["dns_options"]) {
    Json& only = block["private_dns_only_for_inbound_resolver_endpoint"];
    if (only.is_null()) only = false;
  }
}

Task<bool> create(Context& c) {
  complete_dns_options(c);
  Json made;
  bool ok = co_await create_ec2(c, "CreateVpcEndpoint", "VpcEndpoint", "VpcEndpointId", "vpc-endpoint", true, made);
  if (ok) ok = co_await wait_until_available(c);
  co_return ok;
}

Task<bool> read(Context& c) {
  Json endpoint;
  bool ok = co_await read_ec2(c, kVpcEndpoints, endpoint);
  if (!ok || c.state.is_null()) co_return ok;
  std::string status = text_at(endpoint, "State");
  if (status == "deleted" || status == "deleting" || status == "Deleted" || status == "Deleting") {
    c.state = nullptr;
    co_return true;
  }
  c.state["arn"] = ec2_arn(c, "vpc-endpoint", c.text("id"));
  Json groups = Json::array();
  for (const Json& group : endpoint.value("Groups", Json::array())) groups.push_back(text_at(group, "GroupId"));
  c.state["security_group_ids"] = groups;
  Json entries = Json::array();
  for (const Json& entry : endpoint.value("DnsEntries", Json::array())) {
    Json one = Json::object();
    one["dns_name"] = text_at(entry, "DnsName");
    one["hosted_zone_id"] = text_at(entry, "HostedZoneId");
    entries.push_back(std::move(one));
  }
  c.state["dns_entry"] = entries;
  for (const char* name : {"route_table_ids", "subnet_ids", "network_interface_ids"}) {
    if (c.state[name].is_null()) c.state[name] = Json::array();
  }
  c.state["cidr_blocks"] = Json::array();
  c.state["requester_managed"] = flag_at(endpoint, "RequesterManaged");
  if (c.state["private_dns_enabled"].is_null()) c.state["private_dns_enabled"] = false;
  if (c.state["ip_address_type"].is_null()) c.state["ip_address_type"] = "";
  if (c.state["service_region"].is_null()) c.state["service_region"] = c.region;
  if (text_at(c.state, "vpc_endpoint_type") == "Gateway") {
    Result<Json, ApiError> list = co_await c.describe(kPrefixLists, text_at(c.state, "service_name"));
    if (!list) co_return c.fail(list.error(), "reading the prefix list of");
    if (!list->is_null()) {
      c.state["prefix_list_id"] = text_at(*list, "PrefixListId");
      c.state["cidr_blocks"] = list->value("Cidrs", Json::array());
    }
  }
  co_return true;
}

Task<bool> update(Context& c) {
  // Names that are switched on are as the options say.
  const bool is_named = c.changed("private_dns_enabled") && flag_at(c.planned, "private_dns_enabled");
  const bool changes_dns = is_named || c.changed("dns_options");
  complete_dns_options(c);
  const Json all = to_api(c.rows, c.planned, input_shape(c, "ec2", "ModifyVpcEndpoint"));
  Json params = Json::object();
  if (changes_dns && all.contains("DnsOptions")) params["DnsOptions"] = all["DnsOptions"];
  if (c.changed("subnet_configuration") && all.contains("SubnetConfigurations"))
    params["SubnetConfigurations"] = all["SubnetConfigurations"];
  if (c.changed("policy")) params["PolicyDocument"] = c.planned["policy"];
  if (c.changed("private_dns_enabled")) params["PrivateDnsEnabled"] = c.planned["private_dns_enabled"];
  if (c.changed("ip_address_type")) params["IpAddressType"] = c.planned["ip_address_type"];
  for (const auto& [attribute, member] :
       {std::pair("route_table_ids", "RouteTableIds"), std::pair("subnet_ids", "SubnetIds"),
        std::pair("security_group_ids", "SecurityGroupIds")}) {
    Json add = difference(c.planned[attribute], c.prior[attribute]);
    Json remove = difference(c.prior[attribute], c.planned[attribute]);
    if (c.planned[attribute].is_null()) continue;
    if (!add.empty()) params[std::string("Add") + member] = add;
    if (!remove.empty()) params[std::string("Remove") + member] = remove;
  }
  if (params.empty() && !c.changed("auto_accept")) co_return true;
  if (!params.empty()) {
    params["VpcEndpointId"] = c.state["id"];
    ApiResult done = co_await c.call("ec2", "ModifyVpcEndpoint", params);
    if (!done) co_return c.fail(done.error(), "updating");
  }
  bool ok = co_await wait_until_available(c);
  co_return ok;
}

Task<bool> remove(Context& c) {
  Json params = Json::object();
  params["VpcEndpointIds"] = Json::array();
  params["VpcEndpointIds"].push_back(c.state["id"]);
  ApiResult done = co_await c.call("ec2", "DeleteVpcEndpoints", params);
  if (!done && !is_code(done.error(), {"InvalidVpcEndpointId.NotFound"})) co_return c.fail(done.error(), "deleting");
  // It takes a while to go, and what it stands in can't be deleted before.
  std::string id = c.text("id");
  bool ok = co_await wait_until_gone(c, kVpcEndpoints, id);
  co_return ok;
}

Task<bool> recover(Context& c) {
  Result<Json, ApiError> id = co_await find_by_intent(c, "DescribeVpcEndpoints", "VpcEndpoints", "VpcEndpointId");
  if (!id) co_return c.fail(id.error(), "looking for");
  c.state["id"] = *id;
  if (id->is_null()) co_return true;
  Json found;
  bool ok = co_await wait_while_pending(c, kVpcEndpoints, found);
  co_return ok;
}

}  // namespace

ResourceType vpc_endpoint() {
  ResourceType type(kNoData);
  type.name = "aws_vpc_endpoint";
  type.table = kTable;
  type.title = "EC2 VPC Endpoint";
  type.tags = TagStyle::kEc2;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.reads = "ec2:DescribePrefixLists ec2:DescribeVpcEndpoints";
  type.changes =
      "ec2:AcceptVpcEndpointConnections ec2:CreateVpcEndpoint ec2:DeleteVpcEndpoints "
      "ec2:DescribeVpcEndpointServiceConfigurations ec2:ModifyVpcEndpoint";
  return type;
}

}  // namespace terrace::aws::types::aws_vpc_endpoint
