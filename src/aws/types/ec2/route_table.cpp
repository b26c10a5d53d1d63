// aws_route_table and aws_default_route_table, with inline routes.
#include <algorithm>

#include "aws/types/common.h"
#include "aws/types/ec2/routes.h"
#include "aws/types/found.h"

namespace terrace::aws::types::aws_route_table {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  id string oc api=-
  owner_id string c
  propagating_vgws set(string) oc api=-
  region string oc new api=-
  route set(object({carrier_gateway_id=string,cidr_block=string,core_network_arn=string,destination_prefix_list_id=string,egress_only_gateway_id=string,gateway_id=string,ipv6_cidr_block=string,local_gateway_id=string,nat_gateway_id=string,network_interface_id=string,transit_gateway_id=string,vpc_endpoint_id=string,vpc_peering_connection_id=string})) oc api=-
  rules route {
    cidr_block is=network4|empty
    core_network_arn is=arn
    ipv6_cidr_block is=network6|empty
  }
  include tags
  vpc_id string r new
  timeouts create=5m delete=5m update=2m
)";

constexpr const char* kMainTable = R"(
  arn string c api=-
  default_route_table_id string r new api=-
  id string oc api=-
  owner_id string c
  propagating_vgws set(string) o api=- zero
  region string oc new api=-
  route set(object({cidr_block=string,core_network_arn=string,destination_prefix_list_id=string,egress_only_gateway_id=string,gateway_id=string,instance_id=string,ipv6_cidr_block=string,nat_gateway_id=string,network_interface_id=string,transit_gateway_id=string,vpc_endpoint_id=string,vpc_peering_connection_id=string})) oc api=-
  rules route {
    cidr_block is=network4|empty
    core_network_arn is=arn
    ipv6_cidr_block is=network6|empty
  }
  include tags
  vpc_id string c
  timeouts create=2m update=2m
)";

Task<bool> change_propagation(Context& c, const char* operation, const std::string& gateway) {
  Json params = Json::object();
  params["RouteTableId"] = c.state["id"];
  params["GatewayId"] = gateway;
  ApiResult done = co_await c.call("ec2", operation, params);
  if (!done) co_return c.fail(done.error(), "updating");
  co_return true;
}

bool has_destination(const Json& routes, const std::string& destination) {
  return routes.is_array() && std::any_of(routes.begin(), routes.end(), [&destination](const Json& route) {
           return route_destination(route) == destination;
         });
}

// Routes of the table that belong to a configuration: not those that a gateway endpoint or a virtual private gateway
// put there, and the local one that is born with the table only where `wanted` has it.
Json inline_routes(const Json& table, const Json& wanted) {
  Json routes = Json::array();
  for (const Json& route : table.value("Routes", Json::array())) {
    std::string gateway = text_at(route, "GatewayId"), origin = text_at(route, "Origin");
    // A gateway endpoint (of S3, say) puts its routes here by itself; they lead to a prefix list.
    const bool of_endpoint = gateway.starts_with("vpce-") && !text_at(route, "DestinationPrefixListId").empty();
    if (origin == "EnableVgwRoutePropagation" || of_endpoint) continue;
    Json attributes = route_attributes(route);
    // A route that was given an instance keeps naming it.
    for (const Json& known : wanted) {
      if (route.contains("InstanceId") && text_at(known, "network_interface_id") == text_at(route, "InstanceId") &&
          route_destination(known) == route_destination(attributes))
        attributes["network_interface_id"] = route["InstanceId"];
    }
    bool born = gateway == "local" || (!origin.empty() && origin != "CreateRoute");
    if (!born || has_destination(wanted, route_destination(attributes))) routes.push_back(std::move(attributes));
  }
  return routes;
}

bool is_local(const Json& route) {
  return text_at(route, "gateway_id") == "local";
}

// New routes come before old ones go, so that there is always a way. The local route can be neither made nor deleted,
// only pointed elsewhere and back.
Task<bool> set_routes(Context& c, const Json& before, const Json& after) {
  std::string table = c.text("id");
  for (const Json& route : after) {
    const char* operation = "CreateRoute";
    bool same = false;
    for (const Json& other : before) {
      if (route_destination(other) != route_destination(route)) continue;
      operation = "ReplaceRoute";
      same = other == route;
    }
    if (same || (is_local(route) && operation == std::string("CreateRoute"))) continue;
    bool ok = co_await put_route(c, operation, table, route);
    if (!ok) co_return false;
  }
  for (const Json& route : before) {
    if (is_local(route) || has_destination(after, route_destination(route))) continue;
    bool ok = co_await delete_route(c, table, route);
    if (!ok) co_return false;
  }
  co_return true;
}

Task<bool> create(Context& c) {
  Json made;
  bool ok = co_await create_ec2(c, "CreateRouteTable", "RouteTable", "RouteTableId", "route-table", true, made);
  if (!ok) co_return false;
  const Json wanted = c.planned["route"].is_array() ? c.planned["route"] : Json::array();
  const Json none = Json::array();
  ok = co_await set_routes(c, none, wanted);
  if (!ok || !c.planned["propagating_vgws"].is_array()) co_return ok;
  for (const Json& gateway : c.planned["propagating_vgws"]) {
    std::string id = gateway.get<std::string>();
    ok = co_await change_propagation(c, "EnableVgwRoutePropagation", id);
    if (!ok) co_return false;
  }
  co_return true;
}

Json propagating(const Json& table) {
  Json gateways = Json::array();
  for (const Json& each : table.value("PropagatingVgws", Json::array())) gateways.push_back(text_at(each, "GatewayId"));
  return gateways;
}

Task<bool> read(Context& c) {
  Json table;
  bool ok = co_await read_ec2(c, kRouteTables, table);
  if (!ok || c.state.is_null()) co_return ok;
  c.state["arn"] = ec2_arn(c, "route-table", c.text("id"));
  c.state["route"] = inline_routes(table, c.state["route"]);
  c.state["propagating_vgws"] = propagating(table);
  co_return true;
}

Task<bool> update(Context& c) {
  bool ok = true;
  if (c.changed("route")) {
    const Json before = c.prior["route"].is_array() ? c.prior["route"] : Json::array();
    const Json after = c.planned["route"].is_array() ? c.planned["route"] : Json::array();
    ok = co_await set_routes(c, before, after);
  }
  if (!ok || !c.changed("propagating_vgws")) co_return ok;
  const Json before = c.prior["propagating_vgws"].is_array() ? c.prior["propagating_vgws"] : Json::array();
  const Json after = c.planned["propagating_vgws"].is_array() ? c.planned["propagating_vgws"] : Json::array();
  for (const Json& gateway : before) {
    if (std::find(after.begin(), after.end(), gateway) != after.end()) continue;
    std::string id = gateway.get<std::string>();
    ok = co_await change_propagation(c, "DisableVgwRoutePropagation", id);
    if (!ok) co_return false;
  }
  for (const Json& gateway : after) {
    if (std::find(before.begin(), before.end(), gateway) != before.end()) continue;
    std::string id = gateway.get<std::string>();
    ok = co_await change_propagation(c, "EnableVgwRoutePropagation", id);
    if (!ok) co_return false;
  }
  co_return true;
}

// Associations that are left go first, as the API wants it.
Task<bool> remove(Context& c) {
  std::string id = c.text("id");
  Result<Json, ApiError> table = co_await c.describe(kRouteTables, id);
  if (!table) co_return c.fail(table.error(), "reading");
  if (table->is_null()) co_return true;
  for (const Json& association : table->value("Associations", Json::array())) {
    if (flag_at(association, "Main")) continue;
    Json params = Json::object();
    params["AssociationId"] = association["RouteTableAssociationId"];
    ApiResult done = co_await c.call("ec2", "DisassociateRouteTable", params);
    if (!done && !is_code(done.error(), {"InvalidAssociationID.NotFound"}))
      co_return c.fail(done.error(), "disassociating");
  }
  bool ok = co_await remove_ec2(c, "DeleteRouteTable", "RouteTableId", id, "InvalidRouteTableID.NotFound",
                                "DependencyViolation");
  co_return ok;
}

Task<bool> recover(Context& c) {
  Result<Json, ApiError> id = co_await find_by_intent(c, "DescribeRouteTables", "RouteTables", "RouteTableId");
  if (!id) co_return c.fail(id.error(), "looking for");
  c.state["id"] = *id;
  co_return true;
}

// The table that a VPC is born with becomes as the configuration has it; what others wrote there goes.
Task<bool> adopt_main(Context& c) {
  std::string id = text_at(c.planned, "default_route_table_id");
  Result<Json, ApiError> table = co_await c.describe(kRouteTables, id);
  if (!table) co_return c.fail(table.error(), "looking for");
  if (table->is_null())
    co_return c.fail("adopting", "there is no route table " + id + ". Use default_route_table_id of the VPC");
  c.state["id"] = id;
  c.prior = one_member("tags_all", shown_tags(c, table->value("Tags", Json::array())));
  c.prior["route"] = inline_routes(*table, Json());
  c.prior["propagating_vgws"] = propagating(*table);
  for (const char* list : {"route", "propagating_vgws"}) {
    if (c.planned[list].is_null()) c.planned[list] = Json::array();
  }
  bool ok = co_await update_ec2_tags(c);
  if (ok) ok = co_await update(c);
  co_return ok;
}

Task<bool> read_main(Context& c) {
  bool unset = c.state["propagating_vgws"].is_null();
  bool ok = co_await read(c);
  if (!ok || c.state.is_null()) co_return ok;
  c.state["default_route_table_id"] = c.state["id"];
  if (unset && c.state["propagating_vgws"].empty()) c.state["propagating_vgws"] = nullptr;
  co_return true;
}

// It goes with its VPC.
Task<bool> leave_main(Context&) {
  co_return true;
}

// Adopting it again changes nothing.
Task<bool> recover_main(Context&) {
  co_return true;
}

}  // namespace

ResourceType default_route_table() {
  ResourceType type(kNoData);
  type.name = "aws_default_route_table";
  type.table = kMainTable;
  type.title = "EC2 Default Route Table";
  type.tags = TagStyle::kEc2;
  type.create = adopt_main;
  type.read = read_main;
  type.update = update;
  type.remove = leave_main;
  type.recover = recover_main;
  type.reads = "ec2:DescribeRouteTables";
  type.changes =
      "ec2:CreateRoute ec2:CreateTags ec2:DeleteRoute ec2:DeleteTags ec2:DisableVgwRoutePropagation "
      "ec2:EnableVgwRoutePropagation ec2:ReplaceRoute";
  return type;
}

ResourceType route_table() {
  ResourceType type(kNoData);
  type.name = "aws_route_table";
  type.table = kTable;
  type.title = "EC2 Route Table";
  type.tags = TagStyle::kEc2;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.reads = "ec2:DescribeRouteTables";
  type.changes =
      "ec2:CreateRoute ec2:CreateRouteTable ec2:DeleteRoute ec2:DeleteRouteTable "
      "ec2:DisableVgwRoutePropagation ec2:DisassociateRouteTable ec2:EnableVgwRoutePropagation "
      "ec2:ReplaceRoute";
  return type;
}

}  // namespace terrace::aws::types::aws_route_table
