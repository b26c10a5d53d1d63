// aws_key_pair
#include "aws/types/common.h"
#include "base/encoding.h"
#include "base/text.h"

namespace terrace::aws::types::aws_key_pair {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  fingerprint string c api=KeyFingerprint
  id string oc api=-
  key_name string oc new length=..255
  key_name_prefix string oc new api=- conflicts=key_name length=..229 prefix_of=key_name
  key_pair_id string c
  key_type string c
  public_key string r new api=-
  region string oc new api=-
  include tags
)";

Task<bool> create(Context& c) {
  std::string name = name_or_generated(c, "key_name", "key_name_prefix", "terraform-");
  // The API takes the text of the key file as a blob.
  std::string key = text_at(c.planned, "public_key");
  Json params = Json::object();
  params["KeyName"] = name;
  params["PublicKeyMaterial"] = base64_encode(key);
  Json tags = tag_specifications(c, "key-pair", false);
  if (!tags.empty()) params["TagSpecifications"] = std::move(tags);
  ApiResult done = co_await c.call("ec2", "ImportKeyPair", params);
  if (!done) co_return c.fail(done.error(), "importing");
  c.state["id"] = name;
  c.state["key_name"] = name;
  c.state["key_pair_id"] = done->value("KeyPairId", Json());
  c.state["fingerprint"] = done->value("KeyFingerprint", Json());
  co_return true;
}

Task<bool> read(Context& c) {
  Json pair;
  bool ok = co_await read_ec2(c, kKeyPairs, pair);
  if (!ok || c.state.is_null()) co_return ok;
  c.state["arn"] = ec2_arn(c, "key-pair", c.text("id"));
  if (c.state["key_type"].is_null()) c.state["key_type"] = "";
  co_return true;
}

Task<bool> remove(Context& c) {
  std::string name = c.text("id");
  bool ok = co_await remove_ec2(c, "DeleteKeyPair", "KeyName", name, "InvalidKeyPair.NotFound", "");
  co_return ok;
}

Task<bool> recover(Context& c) {
  c.state["id"] = name_or_generated(c, "key_name", "key_name_prefix", "terraform-");
  Result<Json, ApiError> pair = co_await c.describe(kKeyPairs, c.text("id"));
  if (!pair) co_return c.fail(pair.error(), "looking for");
  if (pair->is_null()) c.state["id"] = nullptr;
  co_return true;
}

// The newline that ends a key's file is no part of the key.
void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>&, std::vector<std::string>&) {
  if (!planned["public_key"].is_string()) return;
  std::string key(trim(planned["public_key"].get_ref<const std::string&>()));
  const bool is_same = prior.is_object() && trim(text_at(prior, "public_key")) == key;
  planned["public_key"] = is_same ? prior["public_key"] : Json(key);
}

}  // namespace

ResourceType key_pair() {
  ResourceType type(kNoData);
  type.name = "aws_key_pair";
  type.schema_version = 1;
  type.table = kTable;
  type.title = "EC2 Key Pair";
  type.tags = TagStyle::kEc2;
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.reads = "ec2:DescribeKeyPairs";
  type.changes = "ec2:DeleteKeyPair ec2:ImportKeyPair";
  return type;
}

}  // namespace terrace::aws::types::aws_key_pair
