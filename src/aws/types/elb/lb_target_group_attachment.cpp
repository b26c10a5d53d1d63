// aws_lb_target_group_attachment
#include <algorithm>

#include "aws/provider/table.h"
#include "aws/provider/unset.h"
#include "aws/types/elb/lb.h"

namespace terrace::aws::types::aws_lb_target_group_attachment {

namespace {

constexpr const char* kTable = R"(
  availability_zone string o new
  id string oc api=-
  port number o new
  quic_server_id string o new api=-
  region string oc new api=-
  target_group_arn string r new is=arn
  target_id string r new api=Id
)";

// An attachment has no id of AWS's; this one has hashicorp/aws's form.
std::string id_for(const Context& c) {
  return Backend::generated_name(text_at(c.state, "target_group_arn") + "-", c.token);
}

Json target_params(const Json& attributes) {
  Json target = one_member("Id", attributes["target_id"]);
  for (const auto& [attribute, member] : {std::pair("port", "Port"), std::pair("availability_zone", "AvailabilityZone"),
                                          std::pair("quic_server_id", "QuicServerId")}) {
    if (!is_unset(attributes[attribute])) target[member] = attributes[attribute];
  }
  Json params = one_member("TargetGroupArn", attributes["target_group_arn"]);
  params["Targets"] = Json::array({std::move(target)});
  return params;
}

Task<bool> create(Context& c) {
  // An instance that is still starting is no target yet.
  Json params = target_params(c.planned);
  ApiResult done = co_await call_while(c, "elbv2", "RegisterTargets", std::move(params), "InvalidTarget", kPropagation);
  if (!done) co_return c.fail(done.error(), "creating");
  c.state["id"] = id_for(c);
  co_return true;
}

bool is_leaving(const Json& description) {
  std::string reason = text_at(description.value("TargetHealth", Json::object()), "Reason");
  return reason == "Target.DeregistrationInProgress" || reason == "Target.NotRegistered";
}

// One request tells all targets of a group. One that was registered without a port has the group's.
Task<bool> read(Context& c) {
  std::string arn = text_at(c.state, "target_group_arn");
  Result<Json, ApiError> group = co_await c.describe(kTargetGroups, arn);
  if (!group) co_return c.fail(group.error(), "reading");
  Json params = one_member("TargetGroupArn", arn);
  bool is_there = false;
  if (group->is_object()) {
    ApiResult health = co_await c.backend.batches().share("elbv2", "DescribeTargetHealth", params, c.region);
    if (!health && !is_code(health.error(), {"TargetGroupNotFound"})) co_return c.fail(health.error(), "reading");
    const Json port = is_unset(c.state["port"]) ? group->value("Port", Json()) : c.state["port"];
    const Json all = health ? health->value("TargetHealthDescriptions", Json::array()) : Json::array();
    is_there = std::any_of(all.begin(), all.end(), [&](const Json& each) {
      const Json target = each.value("Target", Json::object());
      return target["Id"] == c.state["target_id"] && target.value("Port", port) == port && !is_leaving(each);
    });
  }
  if (!is_there) c.state = nullptr;
  co_return true;
}

Task<bool> remove(Context& c) {
  Json params = target_params(c.prior);
  ApiResult done = co_await c.call("elbv2", "DeregisterTargets", std::move(params));
  if (!done && !is_code(done.error(), {"InvalidTarget", "TargetGroupNotFound"}))
    co_return c.fail(done.error(), "deleting");
  co_return true;
}

// Registered is registered, whoever did it.
Task<bool> recover(Context& c) {
  bool ok = co_await read(c);
  if (ok && c.state.is_object()) c.state["id"] = id_for(c);
  co_return ok;
}

// TARGETGROUPARN,TARGET[,PORT[,ZONE]]
Task<bool> import(Context& c) {
  std::string id = c.text("id");
  std::vector<std::string> parts(1);
  for (char letter : id) {
    if (letter == ',') {
      parts.emplace_back();
    } else {
      parts.back() += letter;
    }
  }
  constexpr std::size_t kMost = 4;
  if (parts.size() < 2 || parts.size() > kMost)
    co_return c.fail("importing", "the id must be TARGETGROUPARN,TARGET or TARGETGROUPARN,TARGET,PORT,ZONE");
  parts.resize(kMost);
  c.state["target_group_arn"] = parts[0];
  c.state["target_id"] = parts[1];
  if (!parts[2].empty()) c.state["port"] = std::atoi(parts[2].c_str());
  if (!parts[3].empty()) c.state["availability_zone"] = parts[3];
  co_return true;
}

}  // namespace

ResourceType lb_target_group_attachment() {
  ResourceType type(kNoData);
  type.name = "aws_lb_target_group_attachment";
  type.table = kTable;
  type.service = "elbv2";
  type.title = "ELBv2 Target Group Attachment";
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.import = import;
  type.reads = "elbv2:DescribeTargetGroups elbv2:DescribeTargetHealth";
  type.changes = "elbv2:DeregisterTargets elbv2:RegisterTargets";
  return type;
}

}  // namespace terrace::aws::types::aws_lb_target_group_attachment
