// aws_eip_association
#include "aws/types/common.h"

namespace terrace::aws::types::aws_eip_association {

namespace {

constexpr const char* kTable = R"(
  allocation_id string oc new
  allow_reassociation bool o new null api=-
  id string oc api=-
  instance_id string oc new one_with=network_interface_id
  network_interface_id string oc new
  private_ip_address string oc new
  public_ip string oc new
  region string oc new api=-
)";

constexpr Kind kAssociations{"ec2", "DescribeAddresses", "association-id", "", "Addresses", "AssociationId"};

struct Member {
  const char* attribute;
  const char* in_api;
};
constexpr Member kMembers[] = {{"allocation_id", "AllocationId"},
                               {"instance_id", "InstanceId"},
                               {"network_interface_id", "NetworkInterfaceId"},
                               {"private_ip_address", "PrivateIpAddress"},
                               {"public_ip", "PublicIp"}};

Task<bool> create(Context& c) {
  Json params = Json::object();
  for (const Member& member : kMembers) put_if_set(params, member.in_api, c, member.attribute);
  if (c.planned["allow_reassociation"].is_boolean()) params["AllowReassociation"] = c.planned["allow_reassociation"];
  const ApiResult made =
      co_await call_while(c, "ec2", "AssociateAddress", std::move(params), "pending instance", kPropagation);
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = text_at(*made, "AssociationId");
  co_return true;
}

Task<bool> read(Context& c) {
  Result<Json, ApiError> found = co_await c.describe(kAssociations, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  for (const Member& member : kMembers) c.state[member.attribute] = text_at(*found, member.in_api);
  if (found->is_null()) c.state = nullptr;
  co_return true;
}

Task<bool> remove(Context& c) {
  return remove_ec2(c, "DisassociateAddress", "AssociationId", c.text("id"), "InvalidAssociationID.NotFound", "");
}

// An address has one association at most.
Task<bool> recover(Context& c) {
  const std::string allocation = text_at(c.planned, "allocation_id");
  Json params = one_member("Filters", allocation.empty() ? filters({{"public-ip", text_at(c.planned, "public_ip")}})
                                                         : filters({{"allocation-id", allocation}}));
  ApiResult found = co_await c.call("ec2", "DescribeAddresses", std::move(params));
  if (!found) co_return c.fail(found.error(), "looking for");
  for (const Json& address : (*found)["Addresses"]) {
    const bool is_planned = std::all_of(std::begin(kMembers), std::end(kMembers), [&](const Member& member) {
      const std::string desired = text_at(c.planned, member.attribute);
      return desired.empty() || desired == text_at(address, member.in_api);
    });
    if (is_planned) c.state["id"] = text_at(address, "AssociationId");
  }
  co_return true;
}

}  // namespace

ResourceType eip_association() {
  ResourceType type(kNoData);
  type.name = "aws_eip_association";
  type.table = kTable;
  type.title = "EC2 EIP Association";
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.reads = "ec2:DescribeAddresses";
  type.changes = "ec2:AssociateAddress ec2:DisassociateAddress";
  return type;
}

}  // namespace terrace::aws::types::aws_eip_association
