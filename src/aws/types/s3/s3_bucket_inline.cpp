#include "aws/types/s3/s3_bucket_inline.h"

#include <fmt/format.h>

#include "aws/provider/unset.h"
#include "aws/types/common.h"
#include "aws/types/together.h"

namespace terrace::aws::types {

namespace {

bool is_as_in_new_bucket(std::string_view argument, const Json& value) {
  if (is_unset(value)) return true;
  if (argument == "request_payer") return value == "BucketOwner";
  if (argument == "grant") return value.size() == 1 && text_at(value[0], "type") == "CanonicalUser";
  if (argument == "versioning") return !flag_at(value[0], "enabled");
  if (argument == "object_lock_configuration") return list_at(value[0], "rule").empty();
  if (argument != "server_side_encryption_configuration") return false;
  return text_at(first_block(first_block(value[0], "rule"), "apply_server_side_encryption_by_default"),
                 "sse_algorithm") == "AES256";
}

Task<bool> read_inline(Context& c, const InlineSetting& setting) {
  const Json params = one_member("Bucket", c.state["id"]);
  ApiResult response = co_await c.backend.batches().share("s3", setting.get, params, c.region);
  if (!response && response.error().status != 404) {
    // The setting may belong to a separate resource, which somebody else is allowed to manage.
    if (is_code(response.error(), {"AccessDenied", "NotImplemented", "MethodNotAllowed"})) co_return true;
    co_return c.fail(response.error(), fmt::format("reading {} of", setting.argument));
  }
  c.state[setting.argument] = setting.from_response(response ? *response : Json::object());
  co_return true;
}

Task<bool> put_inline(Context& c, const InlineSetting& setting) {
  const std::string_view argument = setting.argument;
  const Json bucket = one_member("Bucket", c.state["id"]);
  Json params = setting.to_request(c.planned[setting.argument]);
  params.update(bucket);
  if (argument == "grant") {
    ApiResult present = co_await c.call("s3", setting.get, bucket);
    if (!present) co_return c.fail(present.error(), "reading the owner of");
    params["AccessControlPolicy"]["Owner"] = object_at(*present, "Owner");
  }
  ApiResult done = co_await call_while(c, "s3", setting.put, params,
                                       "OperationAborted|Invalid principal|Versioning must be", kPropagation);
  if (!done) co_return c.fail(done.error(), fmt::format("writing {} of", argument));
  c.state[setting.argument] = c.planned[setting.argument];
  co_return true;
}

// Returns true if a new bucket already has the setting. S3 would reject the request, or suspend versioning that was
// never enabled.
bool needs_no_request(std::string_view argument, const Json& value) {
  if (argument == "acl") return value == "private";
  return (argument == "versioning" || argument == "object_lock_configuration") && is_as_in_new_bucket(argument, value);
}

}  // namespace

Task<bool> put_inline_settings(Context& context) {
  for (const InlineSetting& setting : inline_settings()) {
    const Json& configured = context.config[setting.argument];
    if (configured.empty() || configured == "") continue;
    if (context.prior.is_null() ? needs_no_request(setting.argument, configured) : !context.changed(setting.argument))
      continue;
    const bool ok = co_await put_inline(context, setting);
    if (!ok) co_return false;
  }
  co_return true;
}

Task<bool> read_inline_settings(Context& context) {
  std::vector<Task<bool>> parts;
  for (const InlineSetting& setting : inline_settings()) {
    if (setting.from_response == nullptr) continue;
    if (context.is_written(setting.argument) || !is_as_in_new_bucket(setting.argument, context.state[setting.argument]))
      parts.push_back(read_inline(context, setting));
  }
  return together(context, std::move(parts));
}

Task<bool> read_first_settings(Context& context) {
  std::vector<Task<bool>> parts;
  for (const InlineSetting& setting : inline_settings()) {
    const std::string_view get = setting.get;
    if (get == "GetBucketAcl" || get == "GetBucketVersioning" || get == "GetBucketEncryption")
      parts.push_back(read_inline(context, setting));
  }
  return together(context, std::move(parts));
}

std::vector<ArgumentCalls> inline_setting_calls() {
  std::vector<ArgumentCalls> calls;
  for (const InlineSetting& setting : inline_settings())
    calls.push_back({setting.argument, setting.from_response == nullptr ? "" : fmt::format("s3:{}", setting.get),
                     fmt::format("s3:{}", setting.put)});
  return calls;
}

}  // namespace terrace::aws::types
