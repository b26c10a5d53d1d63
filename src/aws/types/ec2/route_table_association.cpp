// aws_route_table_association, and aws_main_route_table_association: the table of all subnets that have no other.
#include "aws/provider/backend.h"
#include "aws/types/common.h"

namespace terrace::aws::types::aws_route_table_association {

namespace {

constexpr const char* kTable = R"(
  gateway_id string o new one_with=subnet_id
  id string oc api=-
  region string oc new api=-
  route_table_id string r
  subnet_id string o new
  timeouts create=5m delete=5m update=2m
)";

constexpr const char* kMainTable = R"(
  id string oc api=-
  original_route_table_id string c api=-
  region string oc new api=-
  route_table_id string r
  vpc_id string r
  timeouts create=5m delete=5m update=2m
)";

// An association by its id, or by what it joins; found in the table it belongs to.
const Json* find_association(const Json& table, const Json& state) {
  if (!table.is_object() || !table.contains("Associations")) return nullptr;
  for (const Json& association : table["Associations"]) {
    std::string status = text_at(association.value("AssociationState", Json::object()), "State");
    if (status == "disassociating" || status == "disassociated") continue;
    bool by_id =
        !text_at(state, "id").empty() && text_at(association, "RouteTableAssociationId") == text_at(state, "id");
    bool by_subnet =
        !text_at(state, "subnet_id").empty() && text_at(association, "SubnetId") == text_at(state, "subnet_id");
    bool by_gateway =
        !text_at(state, "gateway_id").empty() && text_at(association, "GatewayId") == text_at(state, "gateway_id");
    if (text_at(state, "id").empty() ? by_subnet || by_gateway : by_id) return &association;
  }
  return nullptr;
}

// `answer` is what a change of the association gave, mostly saying already that all of AWS routes by `table`.
Task<bool> wait_until_associated(Context& c, Json answer, std::string table) {
  std::string status = text_at(answer.value("AssociationState", Json::object()), "State");
  for (Wait wait(c); status == "associating";) {
    if (wait.is_over("waiting for", "it is still associating")) co_return false;
    co_await wait.pause();
    Result<Json, ApiError> found = co_await c.describe(kRouteTables, table);
    if (!found) co_return c.fail(found.error(), "waiting for");
    const Json* association = find_association(*found, c.state);
    if (association != nullptr) status = text_at(association->value("AssociationState", Json::object()), "State");
  }
  if (status == "failed") co_return c.fail("waiting for", "AWS could not associate it: its state is \"failed\"");
  co_return true;
}

// Gives what the association `id` joins another table; the association gets another id.
Task<bool> replace_table(Context& c, std::string id, std::string table, const char* what) {
  Json params = one_member("AssociationId", id);
  params["RouteTableId"] = table;
  ApiResult done = co_await c.call("ec2", "ReplaceRouteTableAssociation", std::move(params));
  if (!done) co_return c.fail(done.error(), what);
  c.state["id"] = done->value("NewAssociationId", Json());
  bool ok = co_await wait_until_associated(c, *std::move(done), table);
  co_return ok;
}

Task<bool> create(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "ec2", "AssociateRouteTable"));
  ApiResult done = co_await c.call("ec2", "AssociateRouteTable", params);
  if (!done) co_return c.fail(done.error(), "creating");
  c.state["id"] = done->value("AssociationId", Json());
  std::string table = text_at(c.planned, "route_table_id");
  bool ok = co_await wait_until_associated(c, *std::move(done), table);
  co_return ok;
}

Task<bool> read(Context& c) {
  Result<Json, ApiError> table = co_await c.describe(kRouteTables, text_at(c.state, "route_table_id"));
  if (!table) co_return c.fail(table.error(), "reading");
  const Json* association = find_association(*table, c.state);
  if (association == nullptr) {
    c.state = nullptr;
    co_return true;
  }
  c.state = from_api(c.rows, *association, c.state);
  co_return true;
}

Task<bool> update(Context& c) {
  std::string id = text_at(c.prior, "id"), table = text_at(c.planned, "route_table_id");
  bool ok = co_await replace_table(c, id, table, "updating");
  co_return ok;
}

Task<bool> remove(Context& c) {
  std::string id = c.text("id");
  bool ok = co_await remove_ec2(c, "DisassociateRouteTable", "AssociationId", id, "InvalidAssociationID.NotFound", "");
  co_return ok;
}

Task<bool> recover(Context& c) {
  Result<Json, ApiError> table = co_await c.describe(kRouteTables, text_at(c.planned, "route_table_id"));
  if (!table) co_return c.fail(table.error(), "looking for");
  const Json* association = find_association(*table, c.state);
  if (association != nullptr) c.state["id"] = text_at(*association, "RouteTableAssociationId");
  co_return true;
}

// SUBNETID/ROUTETABLEID, GATEWAYID/ROUTETABLEID, or its own id
Task<bool> import(Context& c) {
  std::string id = c.text("id");
  if (id.starts_with("rtbassoc-")) {
    Json params = one_member("Filters", filters({{"association.route-table-association-id", id}}));
    ApiResult found = co_await c.call("ec2", "DescribeRouteTables", std::move(params));
    if (!found) co_return c.fail(found.error(), "importing");
    if (list_at(*found, "RouteTables").empty()) co_return c.fail("importing", "it does not exist");
    for (const Json& each : list_at(list_at(*found, "RouteTables")[0], "Associations")) {
      if (text_at(each, "RouteTableAssociationId") == c.text("id"))
        id = text_at(each, text_at(each, "SubnetId").empty() ? "GatewayId" : "SubnetId") + "/" +
             text_at(each, "RouteTableId");
    }
  }
  std::size_t slash = id.find('/');
  if (slash == std::string::npos)
    co_return c.fail("importing", "the id must be SUBNETID/ROUTETABLEID or GATEWAYID/ROUTETABLEID");
  c.state["id"] = nullptr;
  c.state[id.starts_with("subnet-") ? "subnet_id" : "gateway_id"] = id.substr(0, slash);
  c.state["route_table_id"] = id.substr(slash + 1);
  Result<Json, ApiError> table = co_await c.describe(kRouteTables, id.substr(slash + 1));
  if (!table) co_return c.fail(table.error(), "importing");
  const Json* association = find_association(*table, c.state);
  if (association == nullptr)
    co_return c.fail("importing",
                     "there is no association of " + id.substr(0, slash) + " with " + id.substr(slash + 1));
  c.state["id"] = text_at(*association, "RouteTableAssociationId");
  co_return true;
}

// A new table gives the association a new id.
void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>& unknown, std::vector<std::string>&) {
  if (prior.is_object() && prior["route_table_id"] != planned["route_table_id"]) unknown.push_back("id");
  if (prior.contains("vpc_id") && prior["vpc_id"] != planned["vpc_id"])
    unknown.insert(unknown.end(), {"id", "original_route_table_id"});
}

// --- the main one

Task<Result<Json, ApiError>> tables_of_vpc(Context& c) {
  Json params = one_member("Filters", filters({{"vpc-id", text_at(c.planned, "vpc_id")}}));
  ApiResult found = co_await c.call("ec2", "DescribeRouteTables", std::move(params));
  if (!found) co_return Failure<ApiError>{found.error()};
  co_return found->value("RouteTables", Json::array());
}

// The id of the association that makes it the main one; empty where it is not.
std::string main_association(const Json& table) {
  for (const Json& association : table.value("Associations", Json::array())) {
    if (flag_at(association, "Main")) return text_at(association, "RouteTableAssociationId");
  }
  return "";
}

// The main table before `main` was, where nothing says it any more. Most likely the VPC was born with it: nobody tied
// it to anything, and no create of ours tagged it.
Json table_before(const Json& tables, const Json& main) {
  Json before;
  for (const Json& table : tables) {
    if (table["RouteTableId"] == main || !table.value("Associations", Json::array()).empty()) continue;
    if (before.is_null() || !tag_map(table.value("Tags", Json::array())).contains(kIntentTag))
      before = table["RouteTableId"];
  }
  return before;
}

Task<bool> create_main(Context& c) {
  Result<Json, ApiError> tables = co_await tables_of_vpc(c);
  if (!tables) co_return c.fail(tables.error(), "looking for the main route table for");
  std::string id, table = text_at(c.planned, "route_table_id");
  for (const Json& each : *tables) {
    if (main_association(each).empty()) continue;
    id = main_association(each);
    c.state["original_route_table_id"] =
        each["RouteTableId"] == Json(table) ? table_before(*tables, table) : each["RouteTableId"];
  }
  if (id.empty())
    co_return c.fail("creating", "there is no VPC " + text_at(c.planned, "vpc_id") + " with a main route table");
  bool ok = co_await replace_table(c, id, table, "creating");
  co_return ok;
}

Task<bool> read_main(Context& c) {
  Result<Json, ApiError> table = co_await c.describe(kRouteTables, text_at(c.state, "route_table_id"));
  if (!table) co_return c.fail(table.error(), "reading");
  if (table->is_null() || main_association(*table) != text_at(c.state, "id")) c.state = nullptr;
  co_return true;
}

// A VPC always has a main table: the one before is it again.
Task<bool> remove_main(Context& c) {
  Json params = one_member("AssociationId", c.prior["id"]);
  params["RouteTableId"] = c.prior["original_route_table_id"];
  ApiResult done = co_await c.call("ec2", "ReplaceRouteTableAssociation", std::move(params));
  if (!done && is_code(done.error(), {"InvalidAssociationID.NotFound"})) co_return true;
  if (!done) co_return c.fail(done.error(), "deleting");
  c.state["id"] = done->value("NewAssociationId", Json());
  std::string table = text_at(c.prior, "original_route_table_id");
  bool ok = co_await wait_until_associated(c, *std::move(done), table);
  co_return ok;
}

Task<bool> recover_main(Context& c) {
  Result<Json, ApiError> tables = co_await tables_of_vpc(c);
  if (!tables) co_return c.fail(tables.error(), "looking for");
  for (const Json& table : *tables) {
    if (table["RouteTableId"] != c.planned["route_table_id"] || main_association(table).empty()) continue;
    c.state["id"] = main_association(table);
    c.state["original_route_table_id"] = table_before(*tables, table["RouteTableId"]);
  }
  co_return true;
}

Task<bool> refuse_import(Context& c) {
  co_return c.fail("importing",
                   "this type can't be imported. Run an apply instead: it makes the table the VPC's main route table, "
                   "even if it already is");
}

// The VPC that it leaves gets its own main table back.
Task<bool> update_main(Context& c) {
  if (!c.changed("vpc_id")) co_return co_await update(c);
  bool ok = co_await remove_main(c);
  if (ok) ok = co_await create_main(c);
  co_return ok;
}

}  // namespace

ResourceType main_route_table_association() {
  ResourceType type(kNoData);
  type.name = "aws_main_route_table_association";
  type.table = kMainTable;
  type.title = "Main Route Table Association";
  type.create = create_main;
  type.read = read_main;
  type.update = update_main;
  type.remove = remove_main;
  type.recover = recover_main;
  type.import = refuse_import;
  type.plan = plan;
  type.reads = "ec2:DescribeRouteTables";
  type.changes = "ec2:ReplaceRouteTableAssociation";
  return type;
}

ResourceType route_table_association() {
  ResourceType type(kNoData);
  type.name = "aws_route_table_association";
  type.table = kTable;
  type.title = "EC2 Route Table Association";
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.import = import;
  type.plan = plan;
  type.reads = "ec2:DescribeRouteTables";
  type.changes = "ec2:AssociateRouteTable ec2:DisassociateRouteTable ec2:ReplaceRouteTableAssociation";
  return type;
}

}  // namespace terrace::aws::types::aws_route_table_association
