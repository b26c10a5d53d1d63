// aws_vpc_dhcp_options and aws_vpc_dhcp_options_association
#include "aws/types/common.h"

namespace terrace::aws::types::aws_dhcp_options {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  domain_name string o new api=- zero any_with=domain_name_servers|ipv6_address_preferred_lease_time|netbios_name_servers|netbios_node_type|ntp_servers
  domain_name_servers list(string) o new api=- zero
  id string oc api=-
  ipv6_address_preferred_lease_time string o new api=- zero
  netbios_name_servers list(string) o new api=- zero
  netbios_node_type string o new api=- zero
  ntp_servers list(string) o new api=- zero
  owner_id string c zero
  region string oc new api=-
  include tags
)";

constexpr const char* kAssociationTable = R"(
  dhcp_options_id string r
  id string oc api=-
  region string oc new api=-
  vpc_id string r new
)";

const Kind kDhcpOptions{"ec2", "DescribeDhcpOptions", "dhcp-options-id", "", "DhcpOptions", "DhcpOptionsId"};
// What a VPC has that has no options of its own.
constexpr const char* kDefault = "default";

// The arguments, and what DHCP calls them.
constexpr std::pair<const char*, const char*> kOptions[] = {
    {"domain_name", "domain-name"},
    {"domain_name_servers", "domain-name-servers"},
    {"ipv6_address_preferred_lease_time", "ipv6-address-preferred-lease-time"},
    {"netbios_name_servers", "netbios-name-servers"},
    {"netbios_node_type", "netbios-node-type"},
    {"ntp_servers", "ntp-servers"}};

bool is_given(const Json& value) {
  return value.is_array() ? !value.empty() : value.is_string() && value != Json("");
}

Task<bool> create(Context& c) {
  Json params = one_member("DhcpConfigurations", Json::array());
  for (const auto& [attribute, key] : kOptions) {
    const Json& value = c.planned[attribute];
    if (!is_given(value)) continue;
    Json option = one_member("Key", key);
    option["Values"] = value.is_array() ? value : Json::array({value});
    params["DhcpConfigurations"].push_back(std::move(option));
  }
  Json tags = tag_specifications(c, "dhcp-options", true);
  if (!tags.empty()) params["TagSpecifications"] = std::move(tags);
  ApiResult made = co_await c.call("ec2", "CreateDhcpOptions", std::move(params));
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = text_at(made->value("DhcpOptions", Json::object()), "DhcpOptionsId");
  co_return true;
}

Task<bool> read(Context& c) {
  Json options;
  bool ok = co_await read_ec2(c, kDhcpOptions, options);
  if (!ok || c.state.is_null()) co_return ok;
  c.state["arn"] = ec2_arn(c, "dhcp-options", c.text("id"));
  Json found = Json::object();
  for (const Json& option : options.value("DhcpConfigurations", Json::array())) {
    Json& values = found[text_at(option, "Key")] = Json::array();
    for (const Json& value : option.value("Values", Json::array())) values.push_back(text_at(value, "Value"));
  }
  for (const auto& [attribute, key] : kOptions) {
    Json& value = c.state[attribute];
    const Json values = found.value(key, Json::array());
    if (values.empty() && !is_given(value)) continue;
    const bool is_list = std::string_view(key).ends_with("-servers");
    value = is_list ? values : values.empty() ? Json() : values[0];
  }
  co_return true;
}

Task<bool> associate(Context& c, Json vpc, Json options) {
  Json params = one_member("VpcId", std::move(vpc));
  params["DhcpOptionsId"] = std::move(options);
  ApiResult done = co_await c.call("ec2", "AssociateDhcpOptions", std::move(params));
  if (done || (c.planned.is_null() && is_code(done.error(), {"InvalidVpcID.NotFound"}))) co_return true;
  co_return c.fail(done.error(), c.planned.is_null() ? "disassociating VPCs from" : "associating");
}

// VPCs that still have them get AWS's own.
Task<bool> remove(Context& c) {
  std::string id = c.text("id");
  Json params = one_member("Filters", filters({{"dhcp-options-id", id}}));
  ApiResult vpcs = co_await c.call("ec2", "DescribeVpcs", std::move(params));
  if (!vpcs) co_return c.fail(vpcs.error(), "looking for VPCs with");
  for (const Json& vpc : vpcs->value("Vpcs", Json::array())) {
    bool ok = co_await associate(c, vpc["VpcId"], kDefault);
    if (!ok) co_return false;
  }
  bool ok = co_await remove_ec2(c, "DeleteDhcpOptions", "DhcpOptionsId", id,
                                "InvalidDhcpOptionID.NotFound|InvalidDhcpOptionsID.NotFound", "DependencyViolation");
  co_return ok;
}

Task<bool> recover(Context& c) {
  Result<Json, ApiError> id = co_await find_by_intent(c, "DescribeDhcpOptions", "DhcpOptions", "DhcpOptionsId");
  if (!id) co_return c.fail(id.error(), "looking for");
  c.state["id"] = *id;
  co_return true;
}

// --- which options a VPC has

std::string id_of(const Json& attributes) {
  return text_at(attributes, "dhcp_options_id") + "-" + text_at(attributes, "vpc_id");
}

Task<bool> put_association(Context& c) {
  bool ok = co_await associate(c, c.planned["vpc_id"], c.planned["dhcp_options_id"]);
  if (ok) c.state["id"] = id_of(c.planned);
  co_return ok;
}

// Empty where there is no such VPC.
Task<Result<std::string, ApiError>> options_of(Context& c, std::string vpc) {
  Result<Json, ApiError> found = co_await c.describe(kVpcs, vpc);
  if (!found) co_return Failure<ApiError>{found.error()};
  co_return found->is_object() ? text_at(*found, "DhcpOptionsId") : std::string();
}

Task<bool> read_association(Context& c) {
  std::string vpc = text_at(c.state, "vpc_id");
  Result<std::string, ApiError> options = co_await options_of(c, vpc);
  if (!options) co_return c.fail(options.error(), "reading");
  if (*options != text_at(c.state, "dhcp_options_id")) c.state = nullptr;
  co_return true;
}

Task<bool> remove_association(Context& c) {
  if (c.prior["dhcp_options_id"] == Json(kDefault)) co_return true;
  bool ok = co_await associate(c, c.prior["vpc_id"], kDefault);
  co_return ok;
}

Task<bool> recover_association(Context& c) {
  std::string vpc = text_at(c.planned, "vpc_id");
  Result<std::string, ApiError> options = co_await options_of(c, vpc);
  if (!options) co_return c.fail(options.error(), "looking for");
  if (*options == text_at(c.planned, "dhcp_options_id")) c.state["id"] = id_of(c.planned);
  co_return true;
}

// By the VPC's id.
Task<bool> import_association(Context& c) {
  std::string vpc = c.text("id");
  Result<std::string, ApiError> options = co_await options_of(c, vpc);
  if (!options) co_return c.fail(options.error(), "importing");
  if (options->empty()) co_return c.fail("importing", "there is no VPC " + vpc);
  c.state["vpc_id"] = vpc;
  c.state["dhcp_options_id"] = *options;
  c.state["id"] = id_of(c.state);
  co_return true;
}

// Its id tells of both.
void plan_association(const Json&, const Json& prior, Json& planned, std::vector<std::string>& unknown,
                      std::vector<std::string>&) {
  if (prior.is_object() && prior["dhcp_options_id"] != planned["dhcp_options_id"]) unknown.push_back("id");
}

}  // namespace

ResourceType vpc_dhcp_options() {
  ResourceType type(kNoData);
  type.name = "aws_vpc_dhcp_options";
  type.table = kTable;
  type.title = "EC2 DHCP Options";
  type.tags = TagStyle::kEc2;
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.reads = "ec2:DescribeDhcpOptions";
  type.changes = "ec2:AssociateDhcpOptions ec2:CreateDhcpOptions ec2:DeleteDhcpOptions ec2:DescribeVpcs";
  return type;
}

ResourceType vpc_dhcp_options_association() {
  ResourceType type(kNoData);
  type.name = "aws_vpc_dhcp_options_association";
  type.table = kAssociationTable;
  type.title = "EC2 VPC DHCP Options Set Association";
  type.create = put_association;
  type.read = read_association;
  type.update = put_association;
  type.remove = remove_association;
  type.recover = recover_association;
  type.import = import_association;
  type.plan = plan_association;
  type.reads = "ec2:DescribeVpcs";
  type.changes = "ec2:AssociateDhcpOptions";
  return type;
}

}  // namespace terrace::aws::types::aws_dhcp_options
