// aws_vpc_endpoint_route_table_association: a route table that leads to a gateway endpoint.
#include <algorithm>

#include <fmt/format.h>

#include "aws/types/common.h"
#include "base/text.h"

namespace terrace::aws::types::aws_vpc_endpoint_route_table_association {

namespace {

constexpr const char* kTable = R"(
  id string oc api=-
  region string oc new api=-
  route_table_id string r new api=-
  vpc_endpoint_id string r new
)";

// As hashicorp/aws makes it.
std::string id_of(const Json& attributes) {
  return fmt::format("a-{}{}", text_at(attributes, "vpc_endpoint_id"), crc32_of(text_at(attributes, "route_table_id")));
}

// Is the table among those of the endpoint? `attributes` names both.
Task<Result<bool, ApiError>> is_there(Context& c, Json attributes) {
  Result<Json, ApiError> endpoint = co_await c.describe(kVpcEndpoints, text_at(attributes, "vpc_endpoint_id"));
  if (!endpoint) co_return Failure<ApiError>{endpoint.error()};
  const Json tables = endpoint->is_object() ? endpoint->value("RouteTableIds", Json::array()) : Json::array();
  const std::string status = endpoint->is_object() ? ascii_lower(text_at(*endpoint, "State")) : "deleted";
  co_return status != "deleted" && status != "deleting" &&
      std::find(tables.begin(), tables.end(), attributes["route_table_id"]) != tables.end();
}

Task<bool> wait_until(Context& c, bool there) {
  const Json attributes = c.planned.is_object() ? c.planned : c.prior;
  for (Wait wait(c);;) {
    Result<bool, ApiError> found = co_await is_there(c, attributes);
    if (!found) co_return c.fail(found.error(), "waiting for");
    if (*found == there) co_return true;
    if (wait.is_over("waiting for", there ? "the route table is not associated with the endpoint yet"
                                          : "the route table is still associated with the endpoint"))
      co_return false;
    co_await wait.pause();
  }
}

Task<bool> create(Context& c) {
  Json params = one_member("VpcEndpointId", c.planned["vpc_endpoint_id"]);
  params["AddRouteTableIds"] = Json::array({c.planned["route_table_id"]});
  ApiResult done = co_await c.call("ec2", "ModifyVpcEndpoint", std::move(params));
  if (!done) co_return c.fail(done.error(), "creating");
  c.state["id"] = id_of(c.planned);
  bool ok = co_await wait_until(c, true);
  co_return ok;
}

Task<bool> read(Context& c) {
  Result<bool, ApiError> found = co_await is_there(c, c.state);
  if (!found) co_return c.fail(found.error(), "reading");
  if (!*found) c.state = nullptr;
  co_return true;
}

Task<bool> remove(Context& c) {
  Json params = one_member("VpcEndpointId", c.prior["vpc_endpoint_id"]);
  params["RemoveRouteTableIds"] = Json::array({c.prior["route_table_id"]});
  ApiResult done = co_await c.call("ec2", "ModifyVpcEndpoint", std::move(params));
  if (!done &&
      is_code(done.error(), {"InvalidVpcEndpointId.NotFound", "InvalidRouteTableId.NotFound", "InvalidParameter"}))
    co_return true;
  if (!done) co_return c.fail(done.error(), "deleting");
  bool ok = co_await wait_until(c, false);
  co_return ok;
}

// An endpoint has a table once.
Task<bool> recover(Context& c) {
  Result<bool, ApiError> found = co_await is_there(c, c.planned);
  if (!found) co_return c.fail(found.error(), "looking for");
  if (*found) c.state["id"] = id_of(c.planned);
  co_return true;
}

// ENDPOINT/TABLE
Task<bool> import(Context& c) {
  std::string id = c.text("id");
  std::size_t slash = id.find('/');
  if (slash == std::string::npos) co_return c.fail("importing", "the id must be VPCENDPOINTID/ROUTETABLEID");
  c.state["vpc_endpoint_id"] = id.substr(0, slash);
  c.state["route_table_id"] = id.substr(slash + 1);
  c.state["id"] = id_of(c.state);
  co_return true;
}

}  // namespace

ResourceType vpc_endpoint_route_table_association() {
  ResourceType type(kNoData);
  type.name = "aws_vpc_endpoint_route_table_association";
  type.table = kTable;
  type.title = "VPC Endpoint Route Table Association";
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.import = import;
  type.reads = "ec2:DescribeVpcEndpoints";
  type.changes = "ec2:ModifyVpcEndpoint";
  return type;
}

}  // namespace terrace::aws::types::aws_vpc_endpoint_route_table_association
