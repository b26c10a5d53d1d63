// aws_ec2_instance_connect_endpoint
#include "aws/types/common.h"

namespace terrace::aws::types::aws_ec2_instance_connect_endpoint {

namespace {

constexpr const char* kTable = R"(
  arn string c api=InstanceConnectEndpointArn
  availability_zone string c
  dns_name string c
  fips_dns_name string c
  id string c api=-
  ip_address_type string oc new one_of=ipv4|dualstack|ipv6
  network_interface_ids list(string) c
  owner_id string c
  preserve_client_ip bool oc new default=true
  region string oc new api=-
  security_group_ids set(string) oc new
  subnet_id string r new
  tags map(string) o api=-
  tags_all map(string) c api=-
  vpc_id string c
  timeouts create=10m delete=10m
)";

const Kind kEndpoints{"ec2", "DescribeInstanceConnectEndpoints", "instance-connect-endpoint-id",
                      "",    "InstanceConnectEndpoints",         "InstanceConnectEndpointId"};

// Waits until the endpoint's state is `wanted`. Just after a deletion, AWS may still show a state of the creation.
Task<bool> settle(Context& c, std::string wanted, std::string what) {
  const std::string id = c.text("id");
  for (Wait wait(c);;) {
    const Result<Json, ApiError> found = co_await c.describe(kEndpoints, id);
    if (!found) co_return c.fail(found.error(), "waiting for");
    const std::string state = found->is_null() ? "delete-complete" : text_at(*found, "State");
    if (state == wanted) co_return true;
    const bool is_on_the_way = wanted == "delete-complete" ? state != "delete-failed" : state == "create-in-progress";
    if (!is_on_the_way) co_return c.fail(what, "its state is " + state + ". " + text_at(*found, "StateMessage"));
    if (wait.is_over(what, "its state is still " + state)) co_return false;
    co_await wait.pause();
  }
}

Task<bool> create(Context& c) {
  Json made;
  bool ok = co_await create_ec2(c, "CreateInstanceConnectEndpoint", "InstanceConnectEndpoint",
                                "InstanceConnectEndpointId", "instance-connect-endpoint", true, made);
  if (ok) ok = co_await settle(c, "create-complete", "creating");
  co_return ok;
}

Task<bool> read(Context& c) {
  Json endpoint;
  const bool ok = co_await read_ec2(c, kEndpoints, endpoint);
  if (ok && text_at(endpoint, "State") == "delete-complete") c.state = nullptr;
  co_return ok;
}

// Its network interface keeps the subnet and the security groups from being deleted.
Task<bool> remove(Context& c) {
  const std::string id = c.text("id");
  bool ok = co_await remove_ec2(c, "DeleteInstanceConnectEndpoint", "InstanceConnectEndpointId", id,
                                "InvalidInstanceConnectEndpointId.NotFound", "IncorrectState");
  if (ok) ok = co_await settle(c, "delete-complete", "deleting");
  co_return ok;
}

Task<bool> recover(Context& c) {
  const Result<Json, ApiError> id = co_await find_by_intent(c, "DescribeInstanceConnectEndpoints",
                                                            "InstanceConnectEndpoints", "InstanceConnectEndpointId");
  if (!id) co_return c.fail(id.error(), "looking for");
  c.state["id"] = *id;
  co_return true;
}

}  // namespace

ResourceType instance_connect_endpoint() {
  ResourceType type(kNoData);
  type.name = "aws_ec2_instance_connect_endpoint";
  type.empty_is_null = false;
  type.table = kTable;
  type.title = "EC2 Instance Connect Endpoint";
  type.tags = TagStyle::kEc2;
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.reads = "ec2:DescribeInstanceConnectEndpoints";
  type.changes = "ec2:CreateInstanceConnectEndpoint ec2:DeleteInstanceConnectEndpoint";
  return type;
}

}  // namespace terrace::aws::types::aws_ec2_instance_connect_endpoint
