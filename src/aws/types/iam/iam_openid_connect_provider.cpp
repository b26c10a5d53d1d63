// aws_iam_openid_connect_provider
#include "aws/provider/table.h"
#include "aws/types/s3/s3.h"

namespace terrace::aws::types::aws_iam_openid_connect_provider {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  client_id_list set(string) r api=ClientIDList length=1..255
  id string oc api=-
  include tags
  thumbprint_list list(string) oc length=40..40
  url string r is=https_url
)";

constexpr TagCalls kTags{"iam", "TagOpenIDConnectProvider", "UntagOpenIDConnectProvider", "Tags", "TagKeys"};
constexpr std::string_view kScheme = "https://";

Json named(const Context& c) {
  return one_member("OpenIDConnectProviderArn", c.state["id"]);
}

Task<bool> create(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "iam", "CreateOpenIDConnectProvider"));
  params["Url"] = std::string(kScheme) + text_at(c.planned, "url");
  Json tags = tag_list(c.planned["tags_all"]);
  if (!tags.empty()) params["Tags"] = std::move(tags);
  ApiResult made = co_await c.call("iam", "CreateOpenIDConnectProvider", std::move(params));
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = (*made)["OpenIDConnectProviderArn"];
  co_return true;
}

Task<bool> read(Context& c) {
  Json params = named(c);
  ApiResult found = co_await c.backend.batches().share("iam", "GetOpenIDConnectProvider", params, c.region);
  if (!found && is_code(found.error(), {"NoSuchEntity"})) {
    c.state = nullptr;
    co_return true;
  }
  if (!found) co_return c.fail(found.error(), "reading");
  c.state = from_api(c.rows, *found, c.state);
  c.state["arn"] = c.state["id"];
  c.state["tags_all"] = tag_map(found->value("Tags", Json::array()));
  co_return true;
}

Task<bool> change_clients(Context& c, const char* operation, Json clients) {
  for (Json& client : clients) {
    Json params = named(c);
    params["ClientID"] = std::move(client);
    ApiResult done = co_await c.call("iam", operation, std::move(params));
    if (!done) co_return c.fail(done.error(), "updating the clients of");
  }
  co_return true;
}

Task<bool> update(Context& c) {
  if (c.changed("thumbprint_list")) {
    Json params = named(c);
    params["ThumbprintList"] = c.planned["thumbprint_list"];
    ApiResult done = co_await c.call("iam", "UpdateOpenIDConnectProviderThumbprint", std::move(params));
    if (!done) co_return c.fail(done.error(), "updating the thumbprints of");
  }
  Json added = difference(c.planned["client_id_list"], c.prior["client_id_list"]);
  bool ok = co_await change_clients(c, "AddClientIDToOpenIDConnectProvider", std::move(added));
  if (!ok) co_return false;
  Json removed = difference(c.prior["client_id_list"], c.planned["client_id_list"]);
  ok = co_await change_clients(c, "RemoveClientIDFromOpenIDConnectProvider", std::move(removed));
  if (!ok) co_return false;
  Json object = named(c);
  ok = co_await update_tags(c, kTags, std::move(object));
  co_return ok;
}

Task<bool> remove(Context& c) {
  Json params = named(c);
  ApiResult done = co_await c.call("iam", "DeleteOpenIDConnectProvider", std::move(params));
  if (!done && !is_code(done.error(), {"NoSuchEntity"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// An account has one for a URL, which its ARN tells.
Task<bool> recover(Context& c) {
  Json id = arn(c, "iam", "", c.backend.account_id, "oidc-provider/" + text_at(c.planned, "url"));
  Json params = one_member("OpenIDConnectProviderArn", id);
  ApiResult found = co_await c.call("iam", "GetOpenIDConnectProvider", std::move(params));
  if (!found && is_code(found.error(), {"NoSuchEntity"})) co_return true;
  if (!found) co_return c.fail(found.error(), "looking for");
  if (made_since(c, text_at(*found, "CreateDate"))) c.state["id"] = std::move(id);
  co_return true;
}

// AWS and hashicorp/aws keep the URL without its scheme, and so does the plan: what refers to it reads the same before
// and after.
void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>&, std::vector<std::string>& replace) {
  std::string url = text_at(planned, "url");
  if (url.starts_with(kScheme)) planned["url"] = url.substr(kScheme.size());
  if (prior.is_object() && planned["url"] != prior["url"]) replace.emplace_back("url");
}

}  // namespace

ResourceType iam_openid_connect_provider() {
  ResourceType type(kNoData);
  type.name = "aws_iam_openid_connect_provider";
  type.table = kTable;
  type.service = "iam";
  type.title = "IAM OIDC Provider";
  type.tags = TagStyle::kOther;
  type.regional = false;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.reads = "iam:GetOpenIDConnectProvider";
  type.changes =
      "iam:AddClientIDToOpenIDConnectProvider iam:CreateOpenIDConnectProvider iam:DeleteOpenIDConnectProvider "
      "iam:RemoveClientIDFromOpenIDConnectProvider iam:TagOpenIDConnectProvider iam:UntagOpenIDConnectProvider "
      "iam:UpdateOpenIDConnectProviderThumbprint";
  return type;
}

}  // namespace terrace::aws::types::aws_iam_openid_connect_provider
