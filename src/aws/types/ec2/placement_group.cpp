// aws_placement_group
#include <fmt/format.h>

#include "aws/provider/unset.h"
#include "aws/types/common.h"

namespace terrace::aws::types::aws_placement_group {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  id string oc api=-
  name string r new api=GroupName
  partition_count number oc new range=1..7
  placement_group_id string c api=GroupId
  region string oc new api=-
  spread_level string oc new one_of=host|rack
  strategy string r new one_of=cluster|partition|spread
  include tags
)";

const Kind kPlacementGroups{"ec2", "DescribePlacementGroups", "group-name", "", "PlacementGroups", "GroupName"};

Task<bool> create(Context& c) {
  Json made;
  bool ok =
      co_await create_ec2(c, "CreatePlacementGroup", "PlacementGroup", "GroupName", "placement-group", true, made);
  c.state["id"] = ok ? c.planned["name"] : Json();
  if (ok) ok = co_await wait_while_pending(c, kPlacementGroups, made);
  co_return ok;
}

Task<bool> read(Context& c) {
  Json group;
  bool ok = co_await read_ec2(c, kPlacementGroups, group);
  if (!ok || c.state.is_null()) co_return ok;
  if (text_at(group, "State").starts_with("delet")) {
    c.state = nullptr;
    co_return true;
  }
  c.state["arn"] = ec2_arn(c, "placement-group", c.text("id"));
  if (c.state["partition_count"].is_null()) c.state["partition_count"] = 0;
  if (c.state["spread_level"].is_null()) c.state["spread_level"] = "";
  co_return true;
}

Task<bool> remove(Context& c) {
  std::string id = c.text("id");
  bool ok = co_await remove_ec2(c, "DeletePlacementGroup", "GroupName", id, "InvalidPlacementGroup.Unknown", "");
  if (ok) ok = co_await wait_until_gone(c, kPlacementGroups, id);
  co_return ok;
}

Task<bool> recover(Context& c) {
  Result<Json, ApiError> name = co_await find_by_intent(c, "DescribePlacementGroups", "PlacementGroups", "GroupName");
  if (!name) co_return c.fail(name.error(), "looking for");
  c.state["id"] = *name;
  co_return true;
}

std::string strategy_problem(const Json& config, const char* attribute, const char* strategy) {
  const Json& value = config[attribute];
  if (is_unset(value) || config["strategy"] == Json(strategy)) return "";
  return fmt::format("{} is for groups with strategy = \"{}\".", attribute, strategy);
}

}  // namespace

ResourceType placement_group() {
  ResourceType type(kNoData);
  type.name = "aws_placement_group";
  type.table = kTable;
  type.title = "EC2 Placement Group";
  type.tags = TagStyle::kEc2;
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.checks = {
      {"", "strategy partition_count",
       [](const Json& c) { return strategy_problem(c, "partition_count", "partition"); }},
      {"", "strategy spread_level", [](const Json& c) { return strategy_problem(c, "spread_level", "spread"); }}};
  type.reads = "ec2:DescribePlacementGroups";
  type.changes = "ec2:CreatePlacementGroup ec2:DeletePlacementGroup";
  return type;
}

}  // namespace terrace::aws::types::aws_placement_group
