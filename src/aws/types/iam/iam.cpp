// aws_iam_role, aws_iam_role_policy, aws_iam_instance_profile
#include <algorithm>

#include "aws/policy.h"
#include "aws/provider/table.h"
#include "aws/types/s3/s3.h"
#include "base/encoding.h"

namespace terrace::aws::types::aws_iam {

namespace {

constexpr const char* kRoleTable = R"(
  arn string c api=Arn
  assume_role_policy string r policy api=- is=object
  create_date string c api=CreateDate
  description string o length=0..1000
  force_detach_policies bool o api=- zero
  id string oc api=-
  managed_policy_arns set(string) oc api=- is=arn
  max_session_duration number o default=3600 api=MaxSessionDuration range=3600..43200
  name string oc new api=RoleName is=iam_name length=1..64
  name_prefix string oc new api=- conflicts=name is=iam_name length=1..38 prefix_of=name
  path string o new default="/" length=0..512
  permissions_boundary string o api=- zero is=arn
  include tags
  unique_id string c api=RoleId
  block inline_policy set api=- computed {
    name string o is=iam_name length=1..128
    policy string o policy is=object
  }
)";
constexpr const char* kRolePolicyTable = R"(
  id string oc api=-
  name string oc new api=- is=iam_name length=1..128
  name_prefix string oc new api=- conflicts=name prefix_of=name is=iam_name length=1..102
  policy string r policy api=- is=object
  role string r new api=- length=1..128 is=role_name
)";
constexpr const char* kProfileTable = R"(
  arn string c api=Arn
  create_date string c api=CreateDate
  id string oc api=-
  name string oc new api=InstanceProfileName is=iam_name length=1..128
  name_prefix string oc new api=- conflicts=name is=iam_name length=1..102 prefix_of=name
  path string o new default="/"
  role string o api=-
  include tags
  unique_id string c api=InstanceProfileId
)";

Json named(const char* member, const std::string& name) {
  Json params = Json::object();
  params[member] = name;
  return params;
}

Task<bool> write_tags(Context& c, const char* member, const char* tag, const char* untag) {
  TagChanges changes = tag_changes(c);
  if (!changes.remove.empty()) {
    Json params = named(member, c.text("id"));
    params["TagKeys"] = changes.remove;
    ApiResult done = co_await c.call("iam", untag, params);
    if (!done) co_return c.fail(done.error(), "updating tags of");
  }
  if (!changes.set.empty()) {
    Json params = named(member, c.text("id"));
    params["Tags"] = tag_list(changes.set);
    ApiResult done = co_await c.call("iam", tag, params);
    if (!done) co_return c.fail(done.error(), "updating tags of");
  }
  co_return true;
}

// --- roles

Task<bool> put_inline_policies(Context& c) {
  const Json before =
      c.prior.is_object() && c.prior["inline_policy"].is_array() ? c.prior["inline_policy"] : Json::array();
  const Json after = c.planned["inline_policy"].is_array() ? c.planned["inline_policy"] : Json::array();
  if (before == after) co_return true;
  for (const Json& policy : before) {
    bool kept = false;
    for (const Json& other : after) kept = kept || other["name"] == policy["name"];
    if (kept || text_at(policy, "name").empty()) continue;
    Json params = named("RoleName", c.text("id"));
    params["PolicyName"] = policy["name"];
    ApiResult done = co_await c.call("iam", "DeleteRolePolicy", params);
    if (!done && !is_code(done.error(), {"NoSuchEntity"}))
      co_return c.fail(done.error(), "deleting an inline policy of");
  }
  for (const Json& policy : after) {
    if (text_at(policy, "policy").empty()) continue;
    Json params = named("RoleName", c.text("id"));
    params["PolicyName"] = policy["name"];
    params["PolicyDocument"] = policy["policy"];
    ApiResult done = co_await c.call("iam", "PutRolePolicy", params);
    if (!done) co_return c.fail(done.error(), "writing an inline policy of");
  }
  co_return true;
}

Task<bool> attach_managed(Context& c) {
  const Json before =
      c.prior.is_object() && c.prior["managed_policy_arns"].is_array() ? c.prior["managed_policy_arns"] : Json::array();
  const Json after = c.planned["managed_policy_arns"];
  if (!after.is_array() || before == after) co_return true;
  for (const Json& policy : before) {
    if (std::find(after.begin(), after.end(), policy) != after.end()) continue;
    Json params = named("RoleName", c.text("id"));
    params["PolicyArn"] = policy;
    ApiResult done = co_await c.call("iam", "DetachRolePolicy", params);
    if (!done && !is_code(done.error(), {"NoSuchEntity"})) co_return c.fail(done.error(), "detaching a policy of");
  }
  for (const Json& policy : after) {
    if (std::find(before.begin(), before.end(), policy) != before.end()) continue;
    Json params = named("RoleName", c.text("id"));
    params["PolicyArn"] = policy;
    ApiResult done = co_await c.call("iam", "AttachRolePolicy", params);
    if (!done) co_return c.fail(done.error(), "attaching a policy to");
  }
  co_return true;
}

Task<bool> create_role(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  Json params = named("RoleName", name);
  params["AssumeRolePolicyDocument"] = c.planned["assume_role_policy"];
  params["Path"] = c.planned["path"];
  params["MaxSessionDuration"] = c.planned["max_session_duration"];
  if (!text_at(c.planned, "description").empty()) params["Description"] = c.planned["description"];
  if (!text_at(c.planned, "permissions_boundary").empty())
    params["PermissionsBoundary"] = c.planned["permissions_boundary"];
  Json tags = tag_list(c.planned["tags_all"]);
  if (!tags.empty()) params["Tags"] = std::move(tags);
  ApiResult made = co_await call_while(c, "iam", "CreateRole", std::move(params),
                                       "Invalid principal in policy|ConcurrentModification", kPropagation);
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = name;
  c.state["name"] = name;
  bool ok = co_await put_inline_policies(c);
  if (ok) ok = co_await attach_managed(c);
  co_return ok;
}

// Policies that the role's own blocks name, and others beside them: the blocks stand for all that there are.
Task<bool> read_inline_policies(Context& c) {
  const Json before = c.state["inline_policy"];
  Json params = named("RoleName", c.text("id"));
  ApiResult found = co_await c.call_all("iam", "ListRolePolicies", params);
  if (!found) co_return c.fail(found.error(), "listing the policies of");
  Json policies = Json::array();
  for (const Json& name : found->value("PolicyNames", Json::array())) {
    params["PolicyName"] = name;
    ApiResult policy = co_await c.call("iam", "GetRolePolicy", params);
    if (!policy) co_return c.fail(policy.error(), "reading a policy of");
    std::string document = percent_decode(text_at(*policy, "PolicyDocument"));
    for (const Json& known : before) {
      if (known["name"] == name && same_policy(text_at(known, "policy"), document)) document = text_at(known, "policy");
    }
    Json block = one_member("name", name);
    block["policy"] = document;
    policies.push_back(std::move(block));
  }
  // One empty block says that there are to be none.
  const bool none_wanted = before.size() == 1 && text_at(before[0], "name").empty();
  if (!policies.empty() || !none_wanted) c.state["inline_policy"] = std::move(policies);
  co_return true;
}

Task<bool> read_attached_policies(Context& c) {
  Json params = named("RoleName", c.text("id"));
  ApiResult found = co_await c.call_all("iam", "ListAttachedRolePolicies", params);
  if (!found) co_return c.fail(found.error(), "listing the policies of");
  c.state["managed_policy_arns"] = Json::array();
  for (const Json& policy : found->value("AttachedPolicies", Json::array()))
    c.state["managed_policy_arns"].push_back(policy["PolicyArn"]);
  co_return true;
}

Task<bool> read_role(Context& c) {
  Json params = named("RoleName", c.text("id"));
  ApiResult found = co_await c.call("iam", "GetRole", params);
  if (!found && is_code(found.error(), {"NoSuchEntity"})) {
    c.state = nullptr;
    co_return true;
  }
  if (!found) co_return c.fail(found.error(), "reading");
  const Json role = found->value("Role", Json::object());
  c.state = from_api(c.rows, role, c.state);
  std::string document = percent_decode(text_at(role, "AssumeRolePolicyDocument"));
  c.state["assume_role_policy"] = document;
  std::string boundary = text_at(role.value("PermissionsBoundary", Json::object()), "PermissionsBoundaryArn");
  if (!boundary.empty() || c.state["permissions_boundary"].is_string()) c.state["permissions_boundary"] = boundary;
  c.state["tags_all"] = tag_map(role.value("Tags", Json::array()));
  // Inline and attached policies belong to resources of their own unless the role's configuration names them.
  if (c.state["managed_policy_arns"].is_null()) c.state["managed_policy_arns"] = Json::array();
  bool ok = true;
  if (c.is_written("inline_policy") || !c.state["inline_policy"].empty()) ok = co_await read_inline_policies(c);
  if (ok && (c.is_written("managed_policy_arns") || !c.state["managed_policy_arns"].empty()))
    ok = co_await read_attached_policies(c);
  co_return ok;
}

Task<bool> update_role(Context& c) {
  std::string name = c.text("id");
  if (c.changed("assume_role_policy")) {
    Json params = named("RoleName", name);
    params["PolicyDocument"] = c.planned["assume_role_policy"];
    ApiResult done = co_await call_while(c, "iam", "UpdateAssumeRolePolicy", std::move(params),
                                         "Invalid principal in policy", kPropagation);
    if (!done) co_return c.fail(done.error(), "updating");
  }
  if (c.changed("description") || c.changed("max_session_duration")) {
    Json params = named("RoleName", name);
    params["Description"] = c.planned["description"].is_string() ? c.planned["description"] : Json("");
    params["MaxSessionDuration"] = c.planned["max_session_duration"];
    ApiResult done = co_await c.call("iam", "UpdateRole", params);
    if (!done) co_return c.fail(done.error(), "updating");
  }
  if (c.changed("permissions_boundary")) {
    Json params = named("RoleName", name);
    std::string boundary = text_at(c.planned, "permissions_boundary");
    if (!boundary.empty()) params["PermissionsBoundary"] = boundary;
    const char* operation = boundary.empty() ? "DeleteRolePermissionsBoundary" : "PutRolePermissionsBoundary";
    ApiResult done = co_await c.call("iam", operation, params);
    if (!done) co_return c.fail(done.error(), "updating");
  }
  bool ok = co_await put_inline_policies(c);
  if (ok) ok = co_await attach_managed(c);
  if (ok && c.changed("tags_all")) ok = co_await write_tags(c, "RoleName", "TagRole", "UntagRole");
  co_return ok;
}

// Every inline policy of the role, whoever gave it.
Task<bool> delete_inline(Context& c, std::string role) {
  Json params = named("RoleName", role);
  ApiResult found = co_await c.call_all("iam", "ListRolePolicies", params);
  if (!found && is_code(found.error(), {"NoSuchEntity"})) co_return true;
  if (!found) co_return c.fail(found.error(), "listing the policies of");
  for (const Json& policy : found->value("PolicyNames", Json::array())) {
    Json gone = named("RoleName", role);
    gone["PolicyName"] = policy;
    ApiResult done = co_await c.call("iam", "DeleteRolePolicy", gone);
    if (!done && !is_code(done.error(), {"NoSuchEntity"})) co_return c.fail(done.error(), "deleting a policy of");
  }
  co_return true;
}

// Every managed policy that is attached to the role, whoever attached it.
Task<bool> detach_managed(Context& c, std::string role) {
  Json params = named("RoleName", role);
  ApiResult found = co_await c.call_all("iam", "ListAttachedRolePolicies", params);
  if (!found && is_code(found.error(), {"NoSuchEntity"})) co_return true;
  if (!found) co_return c.fail(found.error(), "listing the policies of");
  for (const Json& policy : found->value("AttachedPolicies", Json::array())) {
    Json gone = named("RoleName", role);
    gone["PolicyArn"] = policy["PolicyArn"];
    ApiResult done = co_await c.call("iam", "DetachRolePolicy", gone);
    if (!done && !is_code(done.error(), {"NoSuchEntity"})) co_return c.fail(done.error(), "detaching a policy of");
  }
  co_return true;
}

Task<bool> remove_role(Context& c) {
  std::string name = c.text("id");
  Json params = named("RoleName", name);
  ApiResult profiles = co_await c.call_all("iam", "ListInstanceProfilesForRole", params);
  if (!profiles && is_code(profiles.error(), {"NoSuchEntity"})) co_return true;
  if (profiles) {
    for (const Json& profile : profiles->value("InstanceProfiles", Json::array())) {
      Json out = named("RoleName", name);
      out["InstanceProfileName"] = profile["InstanceProfileName"];
      ApiResult done = co_await c.call("iam", "RemoveRoleFromInstanceProfile", out);
      if (!done && !is_code(done.error(), {"NoSuchEntity"}))
        co_return c.fail(done.error(), "removing it from an instance profile, deleting");
    }
  }
  bool force = flag_at(c.prior, "force_detach_policies");
  bool ok = true;
  if (force || !text_at(first_block(c.prior, "inline_policy"), "name").empty()) ok = co_await delete_inline(c, name);
  if (ok && (force || !c.prior["managed_policy_arns"].empty())) ok = co_await detach_managed(c, name);
  if (!ok) co_return false;
  ApiResult done = co_await call_while(c, "iam", "DeleteRole", std::move(params), "DeleteConflict", kPropagation);
  if (!done && is_code(done.error(), {"DeleteConflict"})) {
    co_return c.fail("deleting", done.error().message +
                                     " It has a policy that is not in this configuration. Detach it, or set "
                                     "force_detach_policies = true and apply first.");
  }
  if (!done && !is_code(done.error(), {"NoSuchEntity"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

Task<bool> recover_role(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  Json params = named("RoleName", name);
  ApiResult found = co_await c.call("iam", "GetRole", params);
  if (!found && is_code(found.error(), {"NoSuchEntity"})) co_return true;
  if (!found) co_return c.fail(found.error(), "looking for");
  if (!made_since(c, text_at(found->value("Role", Json::object()), "CreateDate"))) co_return true;
  c.state["id"] = name;
  c.state["name"] = name;
  co_return true;
}

// --- policies of roles

Task<bool> put_role_policy(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  Json params = named("RoleName", text_at(c.planned, "role"));
  params["PolicyName"] = name;
  params["PolicyDocument"] = c.planned["policy"];
  ApiResult done = co_await c.call("iam", "PutRolePolicy", std::move(params));
  if (!done) co_return c.fail(done.error(), "writing");
  c.state["id"] = text_at(c.planned, "role") + ":" + name;
  c.state["name"] = name;
  co_return true;
}

Task<bool> read_role_policy(Context& c) {
  std::string id = c.text("id");
  std::size_t colon = id.find(':');
  if (colon == std::string::npos) co_return c.fail("reading", "the id " + id + " is not ROLE:POLICY");
  Json params = named("RoleName", id.substr(0, colon));
  params["PolicyName"] = id.substr(colon + 1);
  ApiResult found = co_await c.call("iam", "GetRolePolicy", params);
  if (!found && is_code(found.error(), {"NoSuchEntity"})) {
    c.state = nullptr;
    co_return true;
  }
  if (!found) co_return c.fail(found.error(), "reading");
  std::string document = percent_decode(text_at(*found, "PolicyDocument"));
  c.state["policy"] = document;
  c.state["role"] = id.substr(0, colon);
  c.state["name"] = id.substr(colon + 1);
  co_return true;
}

Task<bool> remove_role_policy(Context& c) {
  Json params = named("RoleName", text_at(c.prior, "role"));
  params["PolicyName"] = c.prior["name"];
  ApiResult done = co_await c.call("iam", "DeleteRolePolicy", params);
  if (!done && !is_code(done.error(), {"NoSuchEntity"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// A role has a policy name once, and writing it again changes nothing.
Task<bool> recover_role_policy(Context& c) {
  c.state["id"] = text_at(c.planned, "role") + ":" + name_or_generated(c, "name", "name_prefix", "terraform-");
  bool ok = co_await read_role_policy(c);
  co_return ok;
}

// --- instance profiles

Task<bool> add_role(Context& c, const std::string& role) {
  Json params = named("InstanceProfileName", c.text("id"));
  params["RoleName"] = role;
  ApiResult done = co_await c.call("iam", "AddRoleToInstanceProfile", std::move(params));
  if (!done && !is_code(done.error(), {"LimitExceeded"})) co_return c.fail(done.error(), "adding a role to");
  co_return true;
}

Task<bool> take_role(Context& c, const std::string& role) {
  Json params = named("InstanceProfileName", c.text("id"));
  params["RoleName"] = role;
  ApiResult done = co_await c.call("iam", "RemoveRoleFromInstanceProfile", params);
  if (!done && !is_code(done.error(), {"NoSuchEntity"})) co_return c.fail(done.error(), "removing a role from");
  co_return true;
}

Task<bool> create_profile(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  Json params = named("InstanceProfileName", name);
  params["Path"] = c.planned["path"];
  Json tags = tag_list(c.planned["tags_all"]);
  if (!tags.empty()) params["Tags"] = std::move(tags);
  ApiResult made = co_await c.call("iam", "CreateInstanceProfile", params);
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = name;
  c.state["name"] = name;
  bool ok = true;
  std::string role = text_at(c.planned, "role");
  if (!role.empty()) ok = co_await add_role(c, role);
  co_return ok;
}

Task<bool> read_profile(Context& c) {
  Json params = named("InstanceProfileName", c.text("id"));
  ApiResult found = co_await c.call("iam", "GetInstanceProfile", params);
  if (!found && is_code(found.error(), {"NoSuchEntity"})) {
    c.state = nullptr;
    co_return true;
  }
  if (!found) co_return c.fail(found.error(), "reading");
  const Json profile = found->value("InstanceProfile", Json::object());
  c.state = from_api(c.rows, profile, c.state);
  const Json roles = profile.value("Roles", Json::array());
  std::string role = roles.empty() ? std::string() : text_at(roles[0], "RoleName");
  if (!role.empty() || c.state["role"].is_string()) c.state["role"] = role.empty() ? Json(nullptr) : Json(role);
  c.state["tags_all"] = tag_map(profile.value("Tags", Json::array()));
  co_return true;
}

Task<bool> update_profile(Context& c) {
  bool ok = true;
  if (c.changed("role")) {
    std::string before = text_at(c.prior, "role");
    std::string after = text_at(c.planned, "role");
    if (!before.empty()) ok = co_await take_role(c, before);
    if (ok && !after.empty()) ok = co_await add_role(c, after);
  }
  if (ok && c.changed("tags_all"))
    ok = co_await write_tags(c, "InstanceProfileName", "TagInstanceProfile", "UntagInstanceProfile");
  co_return ok;
}

Task<bool> remove_profile(Context& c) {
  std::string role = text_at(c.prior, "role");
  if (!role.empty()) {
    bool taken = co_await take_role(c, role);
    if (!taken) co_return false;
  }
  Json params = named("InstanceProfileName", c.text("id"));
  ApiResult done =
      co_await call_while(c, "iam", "DeleteInstanceProfile", std::move(params), "DeleteConflict", kPropagation);
  if (!done && !is_code(done.error(), {"NoSuchEntity"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

Task<bool> recover_profile(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  Json params = named("InstanceProfileName", name);
  ApiResult found = co_await c.call("iam", "GetInstanceProfile", params);
  if (!found && is_code(found.error(), {"NoSuchEntity"})) co_return true;
  if (!found) co_return c.fail(found.error(), "looking for");
  if (!made_since(c, text_at(found->value("InstanceProfile", Json::object()), "CreateDate"))) co_return true;
  c.state["id"] = name;
  c.state["name"] = name;
  // The run may have ended before the role was in it: then the next plan puts it there.
  c.state["role"] = nullptr;
  co_return true;
}

Task<bool> import_role(Context& c) {
  c.state["name"] = c.state["id"];
  co_return true;
}

}  // namespace

ResourceType iam_role() {
  ResourceType type(kNoData);
  type.name = "aws_iam_role";
  type.table = kRoleTable;
  type.service = "iam";
  type.title = "IAM Role";
  type.tags = TagStyle::kIamRole;
  type.regional = false;
  type.create = create_role;
  type.read = read_role;
  type.update = update_role;
  type.remove = remove_role;
  type.recover = recover_role;
  type.import = import_role;
  type.reads = "iam:GetRole iam:GetRolePolicy iam:ListAttachedRolePolicies iam:ListRolePolicies";
  type.changes =
      "iam:AttachRolePolicy iam:CreateRole iam:DeleteRole iam:DeleteRolePermissionsBoundary "
      "iam:DeleteRolePolicy iam:DetachRolePolicy iam:ListInstanceProfilesForRole "
      "iam:PutRolePermissionsBoundary iam:PutRolePolicy iam:RemoveRoleFromInstanceProfile iam:TagRole iam:UntagRole "
      "iam:UpdateAssumeRolePolicy iam:UpdateRole";
  return type;
}

ResourceType iam_role_policy() {
  ResourceType type(kNoData);
  type.name = "aws_iam_role_policy";
  type.table = kRolePolicyTable;
  type.service = "iam";
  type.title = "IAM Role Policy";
  type.regional = false;
  type.create = put_role_policy;
  type.read = read_role_policy;
  type.update = put_role_policy;
  type.remove = remove_role_policy;
  type.recover = recover_role_policy;
  type.reads = "iam:GetRolePolicy";
  type.changes = "iam:DeleteRolePolicy iam:PutRolePolicy";
  return type;
}

ResourceType iam_instance_profile() {
  ResourceType type(kNoData);
  type.name = "aws_iam_instance_profile";
  type.table = kProfileTable;
  type.service = "iam";
  type.title = "IAM Instance Profile";
  type.tags = TagStyle::kIamInstanceProfile;
  type.regional = false;
  type.create = create_profile;
  type.read = read_profile;
  type.update = update_profile;
  type.remove = remove_profile;
  type.recover = recover_profile;
  type.import = import_role;
  type.reads = "iam:GetInstanceProfile";
  type.changes =
      "iam:AddRoleToInstanceProfile iam:CreateInstanceProfile iam:DeleteInstanceProfile "
      "iam:RemoveRoleFromInstanceProfile iam:TagInstanceProfile iam:UntagInstanceProfile";
  return type;
}

}  // namespace terrace::aws::types::aws_iam
