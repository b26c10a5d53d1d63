#include "node/etcd/lifecycle_hook.h"

#include "aws/to_error.h"
#include "base/json_fields.h"

namespace terrace::node {

Task<Result<LifecycleHook::Counts>> LifecycleHook::call_for_each(std::string operation, nlohmann::json params) {
  const std::string service = "autoscaling";
  nlohmann::json query{{"AutoScalingGroupName", group_}};
  const aws::ApiResult hooks = co_await client_.call(service, "DescribeLifecycleHooks", std::move(query));
  if (!hooks.ok()) co_return Failure{aws::to_error(hooks.error())};
  params["AutoScalingGroupName"] = group_;
  params["InstanceId"] = instance_;
  Counts counts;
  for (const nlohmann::json& hook : list_at(*hooks, "LifecycleHooks")) {
    if (text_at(hook, "LifecycleTransition") != "autoscaling:EC2_INSTANCE_TERMINATING") continue;
    nlohmann::json request = params;
    request["LifecycleHookName"] = text_at(hook, "LifecycleHookName");
    const aws::ApiResult done = co_await client_.call(service, operation, std::move(request));
    ++(done.ok() ? counts.holding : counts.idle);
    // ValidationError is "No active Lifecycle Action found".
    if (!done.ok() && done.error().code != "ValidationError") co_return Failure{aws::to_error(done.error())};
  }
  co_return counts;
}

Task<Status<>> LifecycleHook::release() {
  const Result<bool> accepted = co_await try_release();
  if (!accepted.ok()) co_return Failure{accepted.error()};
  co_return Status<>();
}

Task<Result<bool>> LifecycleHook::try_release() {
  std::string operation = "CompleteLifecycleAction";
  nlohmann::json params{{"LifecycleActionResult", "CONTINUE"}};
  const Result<Counts> held = co_await call_for_each(std::move(operation), std::move(params));
  if (!held.ok()) co_return Failure{held.error()};
  co_return held->holding > 0 || held->idle == 0;
}

Task<Status<>> LifecycleHook::extend() {
  std::string operation = "RecordLifecycleActionHeartbeat";
  nlohmann::json params = nlohmann::json::object();
  const Result<Counts> held = co_await call_for_each(std::move(operation), std::move(params));
  if (!held.ok()) co_return Failure{held.error()};
  if (held->holding == 0) co_return Failure{"no lifecycle hook is pending for " + instance_};
  co_return Status<>();
}

// EC2 Auto Scaling User Guide, "Retrieve the target lifecycle state through instance metadata".
Task<Result<bool>> OwnTermination::is_announced() {
  const Result<std::optional<std::string>> state =
      co_await metadata_.get("meta-data/autoscaling/target-lifecycle-state");
  if (!state.ok()) co_return Failure{state.error()};
  co_return state->value_or("") == "Terminated";
}

}  // namespace terrace::node
