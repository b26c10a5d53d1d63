// aws_kms_alias
#include "aws/provider/table.h"
#include "aws/types/s3/s3.h"

namespace terrace::aws::types::aws_kms_alias {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  id string oc api=-
  name string oc new api=- is=kms_alias
  name_prefix string oc new api=- conflicts=name is=kms_alias prefix_of=name
  region string oc new api=-
  target_key_arn string c api=-
  target_key_id string r api=-
)";

// The alias of this name; null where there is none. All aliases of a region come with one listing.
Task<bool> find(Context& c, std::string name, Json& found) {
  Json nothing = Json::object();
  ApiResult all = co_await c.backend.batches().share_all("kms", "ListAliases", nothing, c.region);
  if (!all) co_return c.fail(all.error(), "reading");
  found = nullptr;
  for (const Json& alias : all->value("Aliases", Json::array())) {
    if (text_at(alias, "AliasName") == name) found = alias;
  }
  co_return true;
}

std::string name_for(const Context& c) {
  return name_or_generated(c, "name", "name_prefix", "alias/terraform-");
}

Task<bool> create(Context& c) {
  std::string name = name_for(c);
  Json params = one_member("AliasName", name);
  params["TargetKeyId"] = c.planned["target_key_id"];
  // A key that was just made is not known everywhere yet.
  ApiResult made = co_await c.call("kms", "CreateAlias", std::move(params));
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = name;
  co_return true;
}

Task<bool> read(Context& c) {
  Json alias;
  bool ok = co_await find(c, c.text("id"), alias);
  if (!ok) co_return false;
  if (alias.is_null() || text_at(alias, "TargetKeyId").empty()) {
    c.state = nullptr;
    co_return true;
  }
  std::string own = text_at(alias, "AliasArn"), name = text_at(alias, "AliasName");
  std::string key = text_at(alias, "TargetKeyId");
  std::string key_arn = own.substr(0, own.size() - name.size()) + "key/" + key;
  c.state["arn"] = own;
  c.state["name"] = name;
  c.state["target_key_arn"] = key_arn;
  // The configuration may name the key by its ARN.
  if (text_at(c.state, "target_key_id") != key_arn) c.state["target_key_id"] = key;
  co_return true;
}

Task<bool> update(Context& c) {
  if (!c.changed("target_key_id")) co_return true;
  Json params = one_member("AliasName", c.state["id"]);
  params["TargetKeyId"] = c.planned["target_key_id"];
  ApiResult done = co_await c.call("kms", "UpdateAlias", std::move(params));
  if (!done) co_return c.fail(done.error(), "updating");
  co_return true;
}

Task<bool> remove(Context& c) {
  Json params = one_member("AliasName", c.state["id"]);
  ApiResult done = co_await c.call("kms", "DeleteAlias", std::move(params));
  if (!done && !is_code(done.error(), {"NotFoundException"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

Task<bool> recover(Context& c) {
  std::string name = name_for(c);
  Json alias;
  bool ok = co_await find(c, name, alias);
  if (ok && alias.is_object() && made_since(c, text_at(alias, "CreationDate"))) c.state["id"] = name;
  co_return ok;
}

void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>& unknown, std::vector<std::string>&) {
  if (!prior.is_object()) return;
  // The same key by its other name.
  std::string before = text_at(prior, "target_key_id"), after = text_at(planned, "target_key_id");
  if (before.ends_with("key/" + after) || after.ends_with("key/" + before)) planned["target_key_id"] = before;
  if (planned["target_key_id"] != prior["target_key_id"]) unknown.push_back("target_key_arn");
}

}  // namespace

ResourceType kms_alias() {
  ResourceType type(kNoData);
  type.name = "aws_kms_alias";
  type.table = kTable;
  type.service = "kms";
  type.title = "KMS Alias";
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.reads = "kms:ListAliases";
  type.changes = "kms:CreateAlias kms:DeleteAlias kms:UpdateAlias";
  return type;
}

}  // namespace terrace::aws::types::aws_kms_alias
