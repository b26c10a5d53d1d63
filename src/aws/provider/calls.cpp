// Sends the requests of a resource type's hooks.
#include "aws/policy.h"
#include "aws/provider/backend.h"
#include "aws/provider/settle.h"
#include "aws/provider/table.h"
#include "aws/retry.h"
#include "base/json_fields.h"

namespace terrace::aws {

namespace {

// A delete treats "not found" as success, so it is not retried.
bool is_deleting(const Context& context) {
  return context.planned.is_null() && !context.prior.is_null();
}

// Returns true if a change refers to an object that another program or an earlier command may have just created.
bool may_be_of_others(const Context& context, const ApiError& error) {
  const bool is_change = !context.planned.is_null() && !error.operation.starts_with("Describe");
  const std::string& code = error.code;
  if (code == "NoSuchEntity") {
    const std::string& operation = error.operation;
    const bool is_of_aws = error.message.find(":aws:policy/") != std::string::npos;
    return !is_of_aws &&
           (operation.starts_with("Add") || operation.starts_with("Attach") || operation.starts_with("Put"));
  }
  return is_change && is_not_found(error) &&
         (code.ends_with(".NotFound") || code == "NoSuchBucket" || code == "NoSuchHostedZone");
}

// Returns true if a step on an existing object failed on every attempt. That fails the change, because no read can show
// that the step is unnecessary. Reads do settle a create's first request, a delete, and a request that was sent once.
bool is_final(const Context& context, const ApiError& error) {
  if (is_deleting(context) || text_at(context.state, "id").empty() || error.attempts == 1) return false;
  return error.kind == ApiError::Kind::kNetwork || classify(error) != RetryKind::kNone;
}

void rewrite_policies(Json& params) {
  if (!params.is_object()) return;
  for (const char* name : {"AssumeRolePolicyDocument", "Policy", "PolicyDocument", "ResourcePolicy"}) {
    if (params.contains(name) && params[name].is_string())
      params[name] = policy_to_send(params[name].get<std::string>());
  }
  // SQS and SNS have them among their attributes.
  if (params.contains("Attributes")) rewrite_policies(params["Attributes"]);
  if (text_at(params, "AttributeName") == "Policy")
    params["AttributeValue"] = policy_to_send(text_at(params, "AttributeValue"));
}

Task<ApiResult> send_for(Context& context, std::string service, std::string operation, Json params, bool every_page) {
  rewrite_policies(params);
  Client& client = context.backend.client();
  CallOptions options;
  options.region = context.region;
  constexpr int kMoreTries = 3;
  for (int attempt = 0;; ++attempt) {
    Task<ApiResult> sending = !is_deleting(context) ? context.backend.young().call(client, service, operation, params,
                                                                                   context.region, every_page)
                              : every_page          ? client.call_all(service, operation, params, options)
                                                    : client.call(service, operation, params, options);
    ApiResult result = co_await sending;
    if (result) co_return result;
    if (result.error().maybe_done && !is_final(context, result.error()))
      note_doubt(context.diagnostics, result.error());
    if (attempt == kMoreTries || !may_be_of_others(context, result.error())) co_return result;
    const Duration pause = std::chrono::milliseconds(500 << attempt);
    const bool keep_waiting = co_await sleep_unless_interrupted(client.loop(), pause, context.backend.is_interrupted);
    if (!keep_waiting) co_return result;
  }
}

}  // namespace

Task<ApiResult> Context::call(std::string service, std::string operation, Json params) {
  return send_for(*this, std::move(service), std::move(operation), std::move(params), false);
}

Task<ApiResult> Context::call_all(std::string service, std::string operation, Json params) {
  return send_for(*this, std::move(service), std::move(operation), std::move(params), true);
}

Task<Result<Json, ApiError>> Context::describe(const Kind& kind, std::string id) {
  for (YoungObjects::Backoff backoff(backend.young());;) {
    Result<Json, ApiError> result = co_await backend.batches().load(kind, region, id);
    if (!result || !result->empty() || kind.is_optional || is_deleting(*this) ||
        !backend.young().contains(type.name, id))
      co_return result;
    const bool keep_waiting = co_await backoff.pause();
    if (keep_waiting) continue;
    if (prior.is_null() && is_interrupted()) is_resumable = true;
    co_return result;
  }
}

bool Context::is_interrupted() const {
  return backend.is_interrupted && backend.is_interrupted();
}

}  // namespace terrace::aws
