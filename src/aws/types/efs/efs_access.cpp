// Who gets into a file system, and where: aws_efs_access_point, aws_efs_file_system_policy
#include "aws/types/common.h"

namespace terrace::aws::types::aws_efs_access {

namespace {

constexpr const char* kPointTable = R"(
  arn string c api=AccessPointArn
  file_system_arn string c api=-
  file_system_id string r new
  id string oc api=-
  owner_id string c
  region string oc new api=-
  include tags
  block posix_user list max=1 new {
    gid number r
    secondary_gids set(number) o
    uid number r
  }
  block root_directory list max=1 new computed {
    path string oc
    block creation_info list max=1 {
      owner_gid number r
      owner_uid number r
      permissions string r
    }
  }
)";
constexpr const char* kPolicyTable = R"(
  bypass_policy_lockout_safety_check bool o default=false
  file_system_id string r new
  id string oc api=-
  policy string r policy is=json
  region string oc new api=-
)";

constexpr TagCalls kTags{"efs", "TagResource", "UntagResource", "Tags", "TagKeys"};

// --- access points

// The access point as the whole account's list has it, or null.
Task<Result<Json, ApiError>> find_point(Context& c, std::string id) {
  Json nothing = Json::object();
  ApiResult all = co_await c.backend.batches().share_all("efs", "DescribeAccessPoints", nothing, c.region);
  if (!all) co_return Failure<ApiError>{all.error()};
  Json none;
  for (const Json& point : all->value("AccessPoints", Json::array())) {
    if (text_at(point, "AccessPointId") == id && text_at(point, "LifeCycleState") != "deleted") co_return point;
  }
  co_return none;
}

// Waits for a life cycle state; an empty one stands for a point that is gone.
Task<bool> wait_for_point(Context& c, std::string wanted) {
  std::string id = c.text("id");
  for (Wait wait(c);;) {
    Result<Json, ApiError> point = co_await find_point(c, id);
    if (!point) co_return c.fail(point.error(), "waiting for");
    std::string state = point->is_object() ? text_at(*point, "LifeCycleState") : "";
    if (state == wanted) co_return true;
    if (state == "error") co_return c.fail("waiting for", "AWS could not create it: its state is \"error\"");
    if (wait.is_over("waiting for", state.empty() ? "it is not listed yet" : "it is still " + state)) co_return false;
    co_await wait.pause();
  }
}

std::string client_token(const Context& c) {
  return Backend::generated_name("terraform-", c.token);
}

Task<bool> create_point(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "efs", "CreateAccessPoint"));
  params["ClientToken"] = client_token(c);
  Json tags = tag_list(c.planned["tags_all"]);
  if (!tags.empty()) params["Tags"] = std::move(tags);
  ApiResult made =
      co_await call_while(c, "efs", "CreateAccessPoint", std::move(params), "IncorrectFileSystemLifeCycleState");
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = (*made)["AccessPointId"];
  bool ok = co_await wait_for_point(c, "available");
  co_return ok;
}

Task<bool> read_point(Context& c) {
  Result<Json, ApiError> point = co_await find_point(c, c.text("id"));
  if (!point) co_return c.fail(point.error(), "reading");
  if (point->is_null()) {
    c.state = nullptr;
    co_return true;
  }
  c.state = from_api(c.rows, *point, c.state, Blocks::kAll);
  c.state["file_system_arn"] = arn(c, "elasticfilesystem", c.region, text_at(c.state, "owner_id"),
                                   "file-system/" + text_at(c.state, "file_system_id"));
  c.state["tags_all"] = tag_map(point->value("Tags", Json::array()));
  co_return true;
}

Task<bool> update_point(Context& c) {
  Json object = one_member("ResourceId", c.state["id"]);
  bool ok = co_await update_tags(c, kTags, std::move(object));
  co_return ok;
}

Task<bool> remove_point(Context& c) {
  Json params = one_member("AccessPointId", c.state["id"]);
  ApiResult done = co_await c.call("efs", "DeleteAccessPoint", std::move(params));
  if (!done && is_code(done.error(), {"AccessPointNotFound"})) co_return true;
  if (!done) co_return c.fail(done.error(), "deleting");
  bool ok = co_await wait_for_point(c, "");
  co_return ok;
}

Task<bool> recover_point(Context& c) {
  if (c.token.empty()) co_return true;
  Json params = one_member("FileSystemId", c.planned["file_system_id"]);
  ApiResult all = co_await c.backend.batches().share_all("efs", "DescribeAccessPoints", std::move(params), c.region);
  if (!all && is_code(all.error(), {"FileSystemNotFound"})) co_return true;
  if (!all) co_return c.fail(all.error(), "looking for");
  for (const Json& point : all->value("AccessPoints", Json::array())) {
    if (text_at(point, "ClientToken") == client_token(c)) c.state["id"] = point["AccessPointId"];
  }
  if (c.state["id"].is_null()) co_return true;
  bool ok = co_await wait_for_point(c, "available");
  co_return ok;
}

// --- policies

Task<bool> put_policy(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "efs", "PutFileSystemPolicy"));
  // A role that was just made is no principal yet.
  ApiResult done = co_await call_while(c, "efs", "PutFileSystemPolicy", std::move(params),
                                       "invalid Principal|IncorrectFileSystemLifeCycleState", kPropagation);
  if (!done) co_return c.fail(done.error(), "writing");
  c.state["id"] = c.planned["file_system_id"];
  co_return true;
}

Task<bool> read_policy(Context& c) {
  Json params = one_member("FileSystemId", c.state["id"]);
  ApiResult found = co_await c.backend.batches().share("efs", "DescribeFileSystemPolicy", params, c.region);
  if (!found && is_code(found.error(), {"FileSystemNotFound", "PolicyNotFound"})) {
    c.state = nullptr;
    co_return true;
  }
  if (!found) co_return c.fail(found.error(), "reading");
  c.state = from_api(c.rows, *found, c.state);
  co_return true;
}

Task<bool> remove_policy(Context& c) {
  Json params = one_member("FileSystemId", c.state["id"]);
  ApiResult done = co_await c.call("efs", "DeleteFileSystemPolicy", std::move(params));
  if (!done && !is_code(done.error(), {"FileSystemNotFound"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// A file system has one policy at most: what is there is read, and written again where it says something else.
Task<bool> recover_policy(Context& c) {
  c.state["id"] = c.planned["file_system_id"];
  co_return true;
}

}  // namespace

ResourceType efs_access_point() {
  ResourceType type(kNoData);
  type.name = "aws_efs_access_point";
  type.table = kPointTable;
  type.service = "efs";
  type.title = "EFS Access Point";
  type.tags = TagStyle::kOther;
  type.create = create_point;
  type.read = read_point;
  type.update = update_point;
  type.remove = remove_point;
  type.recover = recover_point;
  type.reads = "efs:DescribeAccessPoints";
  type.changes = "efs:CreateAccessPoint efs:DeleteAccessPoint efs:TagResource efs:UntagResource";
  return type;
}

ResourceType efs_file_system_policy() {
  ResourceType type(kNoData);
  type.name = "aws_efs_file_system_policy";
  type.table = kPolicyTable;
  type.service = "efs";
  type.title = "EFS File System Policy";
  type.create = put_policy;
  type.read = read_policy;
  type.update = put_policy;
  type.remove = remove_policy;
  type.recover = recover_policy;
  type.reads = "efs:DescribeFileSystemPolicy";
  type.changes = "efs:DeleteFileSystemPolicy efs:PutFileSystemPolicy";
  return type;
}

}  // namespace terrace::aws::types::aws_efs_access
