// aws_iam_server_certificate
#include <algorithm>

#include "aws/provider/table.h"
#include "aws/types/iam/key_digest.h"
#include "aws/types/s3/s3.h"
#include "base/text.h"

namespace terrace::aws::types::aws_iam_server_certificate {

namespace {

constexpr const char* kTable = R"(
  arn string c api=Arn
  certificate_body string r new
  certificate_chain string o new
  expiration string c
  id string oc api=-
  name string oc api=ServerCertificateName length=..128
  name_prefix string oc new api=- conflicts=name prefix_of=name length=0..102
  path string o default="/"
  private_key string r new secret
  include tags
  upload_date string c
  timeouts delete=15m
)";

constexpr TagCalls kTags{"iam", "TagServerCertificate", "UntagServerCertificate", "Tags", "TagKeys"};

Json named(const std::string& name) {
  Json params = Json::object();
  params["ServerCertificateName"] = name;
  return params;
}

// The states of a cluster are open to its read-only policy, so they get only the key's digest.
bool hides_key(const Json& object) {
  const Json& tags = object_at(object, "tags_all");
  return tags.contains("Cluster") && tags.contains("Stack");
}

Task<bool> create(Context& c) {
  const std::string key(trim(text_at(c.config, "private_key")));
  if (hides_key(c.planned) && key == key_digest(key))
    co_return c.fail("creating", "this machine does not have the private key. Run \"terrace certs fetch\"");
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  Json params = named(name);
  params["CertificateBody"] = c.planned["certificate_body"];
  params["PrivateKey"] = key;
  put_if_set(params, "CertificateChain", c, "certificate_chain");
  put_if_set(params, "Path", c, "path");
  Json tags = tag_list(c.planned["tags_all"]);
  if (!tags.empty()) params["Tags"] = std::move(tags);
  ApiResult made = co_await c.call("iam", "UploadServerCertificate", std::move(params));
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["name"] = name;
  c.state["id"] = (*made)["ServerCertificateMetadata"]["ServerCertificateId"];
  co_return true;
}

Task<bool> read(Context& c) {
  Json params = named(text_at(c.state, "name"));
  ApiResult found = co_await c.backend.batches().share("iam", "GetServerCertificate", params, c.region);
  if (!found && is_code(found.error(), {"NoSuchEntity"})) {
    c.state = nullptr;
    co_return true;
  }
  if (!found) co_return c.fail(found.error(), "reading");
  const Json& certificate = (*found)["ServerCertificate"];
  const Json& metadata = certificate["ServerCertificateMetadata"];
  Json before = c.state;
  c.state = from_api(c.rows, metadata, c.state);
  c.state["id"] = metadata["ServerCertificateId"];
  for (const auto& [attribute, member] :
       {std::pair("certificate_body", "CertificateBody"), std::pair("certificate_chain", "CertificateChain")}) {
    std::string text = text_at(certificate, member);
    // AWS trims; the configuration's own text stays where it means the same.
    bool same = trim(text) == trim(text_at(before, attribute));
    c.state[attribute] = same ? before[attribute] : text.empty() ? Json(nullptr) : Json(text);
  }
  c.state["tags_all"] = tag_map(certificate.value("Tags", Json::array()));
  if (hides_key(c.state) && c.state["private_key"].is_string())
    c.state["private_key"] = key_digest(text_at(c.state, "private_key"));
  co_return true;
}

Task<bool> update(Context& c) {
  if (c.changed("path") || c.changed("name")) {
    Json params = named(text_at(c.prior, "name"));
    if (c.changed("path")) params["NewPath"] = c.planned["path"];
    if (c.changed("name")) params["NewServerCertificateName"] = c.planned["name"];
    ApiResult done = co_await c.call("iam", "UpdateServerCertificate", std::move(params));
    if (!done) co_return c.fail(done.error(), "updating");
  }
  Json object = named(text_at(c.state, "name"));
  bool ok = co_await update_tags(c, kTags, std::move(object));
  co_return ok;
}

// A load balancer that has just gone holds it for a while.
Task<bool> remove(Context& c) {
  Json params = named(text_at(c.prior, "name"));
  ApiResult done = co_await call_while(c, "iam", "DeleteServerCertificate", std::move(params), "DeleteConflict");
  if (!done && !is_code(done.error(), {"NoSuchEntity"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// Sets the id if the certificate of this name is the planned one.
Task<bool> take_if_planned(Context& c, std::string name) {
  Json params = named(name);
  ApiResult found = co_await c.call("iam", "GetServerCertificate", std::move(params));
  if (!found && is_code(found.error(), {"NoSuchEntity"})) co_return true;
  if (!found) co_return c.fail(found.error(), "looking for");
  const Json& certificate = (*found)["ServerCertificate"];
  bool same = trim(text_at(certificate, "CertificateBody")) == trim(text_at(c.planned, "certificate_body"));
  if (same && made_since(c, text_at(certificate["ServerCertificateMetadata"], "UploadDate"))) {
    c.state["name"] = name;
    c.state["id"] = certificate["ServerCertificateMetadata"]["ServerCertificateId"];
  }
  co_return true;
}

Task<bool> recover(Context& c) {
  const std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  std::vector<std::string> names{name};
  // Without the token of a create, only the beginning of a generated name is known.
  if (c.token.empty() && text_at(c.planned, "name").empty()) {
    Json params = Json::object();
    ApiResult all = co_await c.call_all("iam", "ListServerCertificates", std::move(params));
    if (!all) co_return c.fail(all.error(), "looking for");
    names.clear();
    for (const Json& each : list_at(*all, "ServerCertificateMetadataList")) {
      std::string listed = text_at(each, "ServerCertificateName");
      if (listed.starts_with(name)) names.push_back(std::move(listed));
    }
  }
  for (const std::string& each : names) {
    const bool ok = co_await take_if_planned(c, each);
    if (!ok) co_return false;
  }
  co_return true;
}

Task<bool> import(Context& c) {
  c.state["name"] = c.state["id"];
  co_return true;
}

void plan(const Json& config, const Json& prior, Json& planned, std::vector<std::string>& unknown,
          std::vector<std::string>&) {
  for (const char* name : {"certificate_body", "certificate_chain", "private_key"}) {
    std::string text = text_at(config, name);
    if (!text.empty()) planned[name] = trim(text);
  }
  if (const std::string digest = key_digest(text_at(config, "private_key")); !digest.empty()) {
    if (hides_key(planned)) planned["private_key"] = digest;
    if (key_digest(text_at(prior, "private_key")) == digest) planned["private_key"] = prior["private_key"];
  }
  if (prior.is_object() && (prior["name"] != planned["name"] || prior["path"] != planned["path"]))
    unknown.emplace_back("arn");
}

}  // namespace

ResourceType iam_server_certificate() {
  ResourceType type(kNoData);
  type.name = "aws_iam_server_certificate";
  type.table = kTable;
  type.service = "iam";
  type.title = "IAM Server Certificate";
  type.tags = TagStyle::kOther;
  type.regional = false;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.import = import;
  type.plan = plan;
  type.reads = "iam:GetServerCertificate iam:ListServerCertificates";
  type.changes =
      "iam:DeleteServerCertificate iam:TagServerCertificate iam:UntagServerCertificate "
      "iam:UpdateServerCertificate iam:UploadServerCertificate";
  return type;
}

}  // namespace terrace::aws::types::aws_iam_server_certificate
