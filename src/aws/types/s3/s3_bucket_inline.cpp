#include "aws/types/s3/s3_bucket_inline.h"

#include <fmt/format.h>

#include "aws/provider/nothing.h"
#include "aws/types/common.h"
#include "aws/types/together.h"

namespace terrace::aws::types {

namespace {

bool is_as_in_new_bucket(std::string_view argument, const Json& value) {
  if (is_nothing(value)) return true;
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
  ApiResult answer = co_await c.backend.batches().share("s3", setting.get, params, c.region);
  if (!answer && answer.error().status != 404) {
    // The state may have it from a resource of its own, which someone else is allowed to manage.
    if (is_code(answer.error(), {"AccessDenied", "NotImplemented", "MethodNotAllowed"})) co_return true;
    co_return c.fail(answer.error(), fmt::format("reading {} of", setting.argument));
  }
  c.state[setting.argument] = setting.from_answer(answer ? *answer : Json::object());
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

// A new bucket is so already, and S3 would refuse the request or suspend versioning that was never on.
bool needs_no_request(std::string_view argument, const Json& value) {
  if (argument == "acl") return value == "private";
  return (argument == "versioning" || argument == "object_lock_configuration") && is_as_in_new_bucket(argument, value);
}

}  // namespace

Task<bool> put_inline_settings(Context& context) {
  for (const InlineSetting& setting : inline_settings()) {
    const Json& said = context.config[setting.argument];
    if (said.empty() || said == "") continue;
    if (context.prior.is_null() ? needs_no_request(setting.argument, said) : !context.changed(setting.argument))
      continue;
    const bool ok = co_await put_inline(context, setting);
    if (!ok) co_return false;
  }
  co_return true;
}

Task<bool> read_inline_settings(Context& context) {
  std::vector<Task<bool>> parts;
  for (const InlineSetting& setting : inline_settings()) {
    if (setting.from_answer != nullptr && !is_as_in_new_bucket(setting.argument, context.state[setting.argument]))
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
    calls.push_back({setting.argument, setting.from_answer == nullptr ? "" : fmt::format("s3:{}", setting.get),
                     fmt::format("s3:{}", setting.put)});
  return calls;
}

}  // namespace terrace::aws::types
