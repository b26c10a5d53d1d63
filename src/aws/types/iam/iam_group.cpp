// aws_iam_group
#include "aws/provider/table.h"
#include "aws/types/s3/s3.h"

namespace terrace::aws::types::aws_iam_group {

namespace {

constexpr const char* kTable = R"(
  arn string c
  id string oc api=-
  name string r api=GroupName is=iam_name length=1..
  path string o default="/"
  unique_id string c api=GroupId
)";

// The group as the whole account's list has it, or null.
Task<Result<Json, ApiError>> find(Context& c, std::string name) {
  Json nothing = Json::object();
  ApiResult all = co_await c.backend.batches().share_all("iam", "ListGroups", nothing, c.region);
  if (!all) co_return Failure<ApiError>{all.error()};
  Json none;
  for (const Json& group : all->value("Groups", Json::array())) {
    if (text_at(group, "GroupName") == name) co_return group;
  }
  co_return none;
}

Task<bool> create(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "iam", "CreateGroup"));
  ApiResult made = co_await c.call("iam", "CreateGroup", std::move(params));
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = c.planned["name"];
  co_return true;
}

Task<bool> read(Context& c) {
  Result<Json, ApiError> group = co_await find(c, c.text("id"));
  if (!group) co_return c.fail(group.error(), "reading");
  c.state = group->is_null() ? Json() : from_api(c.rows, *group, c.state);
  co_return true;
}

Task<bool> update(Context& c) {
  Json params = one_member("GroupName", c.prior["name"]);
  if (c.changed("name")) params["NewGroupName"] = c.planned["name"];
  if (c.changed("path")) params["NewPath"] = c.planned["path"];
  ApiResult done = co_await c.call("iam", "UpdateGroup", std::move(params));
  if (!done) co_return c.fail(done.error(), "updating");
  c.state["id"] = c.planned["name"];
  co_return true;
}

Task<bool> remove(Context& c) {
  Json params = one_member("GroupName", c.state["id"]);
  ApiResult done = co_await c.call("iam", "DeleteGroup", std::move(params));
  if (done || is_code(done.error(), {"NoSuchEntity"})) co_return true;
  if (is_code(done.error(), {"DeleteConflict"}))
    co_return c.fail(
        "deleting",
        "it has users or policies that terrace does not manage. Remove them in IAM, and run the same command again");
  co_return c.fail(done.error(), "deleting");
}

Task<bool> recover(Context& c) {
  std::string name = text_at(c.planned, "name");
  Result<Json, ApiError> group = co_await find(c, name);
  if (!group) co_return c.fail(group.error(), "looking for");
  if (group->is_object() && made_since(c, text_at(*group, "CreateDate"))) c.state["id"] = name;
  co_return true;
}

// The name is the id, and stands in the ARN together with the path.
void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>& unknown, std::vector<std::string>&) {
  if (prior.is_null()) return;
  if (planned["name"].is_string()) planned["id"] = planned["name"];
  if (planned["name"] != prior["name"] || planned["path"] != prior["path"]) unknown.emplace_back("arn");
}

}  // namespace

ResourceType iam_group() {
  ResourceType type(kNoData);
  type.name = "aws_iam_group";
  type.table = kTable;
  type.service = "iam";
  type.title = "IAM Group";
  type.regional = false;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.reads = "iam:ListGroups";
  type.changes = "iam:CreateGroup iam:DeleteGroup iam:UpdateGroup";
  return type;
}

}  // namespace terrace::aws::types::aws_iam_group
