// What belongs to an Auto Scaling group: aws_autoscaling_policy, aws_autoscaling_schedule,
// aws_autoscaling_lifecycle_hook. Each has its name once in its group and is written by a Put that makes or overwrites.
#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/unset.h"
#include "aws/types/common.h"

namespace terrace::aws::types::aws_autoscaling_actions {

namespace {

constexpr const char* kPolicyTable = R"(
  group metric {
    block metric list min=1 max=1 {
      metric_name string r
      namespace string r
      block dimensions set {
        name string r
        value string r
      }
    }
  }
  group queries {
    block metric_data_queries list min=1 max=10 {
      expression string o length=1..1023
      id string r length=1..255
      label string o length=1..2047
      return_data bool o default=true
      block metric_stat list max=1 {
        stat string r length=1..100
        unit string o
        include metric
      }
    }
  }
  adjustment_type string o
  arn string c api=PolicyARN
  autoscaling_group_name string r new api=AutoScalingGroupName
  cooldown number o
  enabled bool o default=true
  estimated_instance_warmup number o
  id string oc api=-
  metric_aggregation_type string oc
  min_adjustment_magnitude number o range=1..
  name string r new api=PolicyName
  policy_type string o default="SimpleScaling" one_of=SimpleScaling|StepScaling|TargetTrackingScaling|PredictiveScaling
  region string oc new api=-
  scaling_adjustment number o
  block predictive_scaling_configuration list max=1 {
    max_capacity_breach_behavior string o default="HonorMaxCapacity" one_of=HonorMaxCapacity|IncreaseMaxCapacity
    max_capacity_buffer string o is=integer
    mode string o default="ForecastOnly" one_of=ForecastAndScale|ForecastOnly
    scheduling_buffer_time string o is=integer
    block metric_specification list min=1 max=1 api=MetricSpecifications {
      target_value number r
      block customized_capacity_metric_specification list max=1 {
        include queries
      }
      block customized_load_metric_specification list max=1 {
        include queries
      }
      block customized_scaling_metric_specification list max=1 {
        include queries
      }
      block predefined_load_metric_specification list max=1 {
        predefined_metric_type string r one_of=ASGTotalCPUUtilization|ASGTotalNetworkIn|ASGTotalNetworkOut|ALBTargetGroupRequestCount
        resource_label string o
      }
      block predefined_metric_pair_specification list max=1 {
        predefined_metric_type string r one_of=ASGCPUUtilization|ASGNetworkIn|ASGNetworkOut|ALBRequestCount
        resource_label string o
      }
      block predefined_scaling_metric_specification list max=1 {
        predefined_metric_type string r one_of=ASGAverageCPUUtilization|ASGAverageNetworkIn|ASGAverageNetworkOut|ALBRequestCountPerTarget
        resource_label string o
      }
    }
  }
  block step_adjustment set api=StepAdjustments conflicts=scaling_adjustment {
    metric_interval_lower_bound string o is=number
    metric_interval_upper_bound string o is=number
    scaling_adjustment number r
  }
  block target_tracking_configuration list max=1 {
    disable_scale_in bool o default=false
    target_value number r
    block customized_metric_specification list max=1 {
      metric_name string o
      namespace string o
      period number o one_of=10|30|60
      statistic string o
      unit string o
      block metric_dimension list api=Dimensions {
        name string r
        value string r
      }
      block metrics set conflicts=metric_dimension|metric_name|namespace|period|statistic|unit {
        expression string o length=1..2047
        id string r length=1..255
        label string o length=1..2047
        return_data bool o default=true
        block metric_stat list max=1 {
          period number o one_of=10|30|60
          stat string r length=1..100
          unit string o
          include metric
        }
      }
    }
    block predefined_metric_specification list max=1 {
      predefined_metric_type string r
      resource_label string o
    }
  }
)";

constexpr const char* kScheduleTable = R"(
  arn string c api=ScheduledActionARN
  autoscaling_group_name string r new api=AutoScalingGroupName
  desired_capacity number oc
  end_time string oc is=utc
  id string oc api=-
  max_size number oc
  min_size number oc
  recurrence string oc
  region string oc new api=-
  scheduled_action_name string r new
  start_time string oc is=utc
  time_zone string oc
)";
constexpr const char* kHookTable = R"(
  autoscaling_group_name string r api=AutoScalingGroupName
  default_result string oc one_of=CONTINUE|ABANDON
  heartbeat_timeout number o null range=30..7200
  id string oc api=-
  lifecycle_transition string r one_of=autoscaling:EC2_INSTANCE_LAUNCHING|autoscaling:EC2_INSTANCE_TERMINATING
  name string r new api=LifecycleHookName is=hook_name length=1..255
  notification_metadata string o
  notification_target_arn string o api=NotificationTargetARN is=arn
  region string oc new api=-
  role_arn string o api=RoleARN is=arn
)";

constexpr Kind kPolicies{"autoscaling",     "DescribePolicies", "", "PolicyNames",
                         "ScalingPolicies", "PolicyName",       50, true};
constexpr Kind kSchedules{"autoscaling",
                          "DescribeScheduledActions",
                          "",
                          "ScheduledActionNames",
                          "ScheduledUpdateGroupActions",
                          "ScheduledActionName",
                          50,
                          true};

// The one of `found`, which have the same name, that is of this group; null where there is none.
Json of_group(const Json& found, const std::string& group) {
  for (const Json& each : found) {
    if (text_at(each, "AutoScalingGroupName") == group) return each;
  }
  return nullptr;
}

// GROUP/NAME
Task<bool> import_named(Context& c, const char* attribute) {
  std::string id = c.text("id");
  std::size_t slash = id.find('/');
  if (slash == std::string::npos || slash == 0 || slash + 1 == id.size())
    co_return c.fail("importing", "the id must be GROUP/NAME");
  c.state["autoscaling_group_name"] = id.substr(0, slash);
  c.state[attribute] = id.substr(slash + 1);
  c.state["id"] = id.substr(slash + 1);
  co_return true;
}

bool is_gone(const ApiError& error) {
  return error.code == "ValidationError" && (error.message.find("not found") != std::string::npos ||
                                             error.message.find("No Lifecycle Hook found") != std::string::npos);
}

Task<bool> remove_named(Context& c, const char* operation, const char* parameter) {
  Json params = Json::object();
  params["AutoScalingGroupName"] = c.prior["autoscaling_group_name"];
  params[parameter] = c.prior["id"];
  ApiResult done = co_await call_while(c, "autoscaling", operation, std::move(params),
                                       "ResourceContention|ScalingActivityInProgress", kPropagation);
  if (!done && !is_gone(done.error())) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// Reads into `c.state` the object of the kind that has the planned name in the planned group.
Task<bool> read_named(Context& c, const Kind& kind, Json& object) {
  Result<Json, ApiError> found = co_await c.describe(kind, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  object = of_group(*found, text_at(c.state, "autoscaling_group_name"));
  if (object.is_null()) c.state = nullptr;
  co_return true;
}

// --- policies

// Arguments that only some kinds of policies have. Where another kind names them they are not sent.
struct Particular {
  const char* attribute;
  const char* member;
  std::string_view kinds;
  bool refused;  // where a configuration gives another kind more than a zero
};
constexpr Particular kParticular[] = {
    {"adjustment_type", "AdjustmentType", "SimpleScaling StepScaling", false},
    {"cooldown", "Cooldown", "SimpleScaling", true},
    {"metric_aggregation_type", "MetricAggregationType", "StepScaling", false},
    {"predictive_scaling_configuration", "PredictiveScalingConfiguration", "PredictiveScaling", true},
    {"scaling_adjustment", "ScalingAdjustment", "SimpleScaling", true},
    {"step_adjustment", "StepAdjustments", "StepScaling", true},
    {"target_tracking_configuration", "TargetTrackingConfiguration", "TargetTrackingScaling", true}};

Task<bool> put_policy(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "autoscaling", "PutScalingPolicy"));
  const std::string kind = text_at(c.planned, "policy_type");
  for (const Particular& each : kParticular) {
    if (each.kinds.find(kind) == std::string_view::npos) params.erase(each.member);
  }
  ApiResult done =
      co_await call_while(c, "autoscaling", "PutScalingPolicy", std::move(params), "ResourceContention", kPropagation);
  if (!done) co_return c.fail(done.error(), "writing");
  c.state["id"] = c.planned["name"];
  co_return true;
}

Task<bool> read_policy(Context& c) {
  Json policy;
  bool ok = co_await read_named(c, kPolicies, policy);
  if (!ok || c.state.is_null()) co_return ok;
  c.state = from_api(c.rows, policy, c.state, Blocks::kAll);
  if (c.state["metric_aggregation_type"].is_null()) c.state["metric_aggregation_type"] = "";
  if (c.state["enabled"].is_null()) c.state["enabled"] = true;
  if (c.state["policy_type"].is_null()) c.state["policy_type"] = "SimpleScaling";
  co_return true;
}

Task<bool> remove_policy(Context& c) {
  bool ok = co_await remove_named(c, "DeletePolicy", "PolicyName");
  co_return ok;
}

Task<bool> recover_policy(Context& c) {
  c.state["id"] = c.planned["name"];
  Json policy;
  bool ok = co_await read_named(c, kPolicies, policy);
  co_return ok;
}

Task<bool> import_policy(Context& c) {
  bool ok = co_await import_named(c, "name");
  co_return ok;
}

std::string kind_of(const Json& policy) {
  const std::string kind = text_at(policy, "policy_type");
  return kind.empty() ? "SimpleScaling" : kind;
}

// What a policy may have by its type.
std::vector<Check> policy_checks() {
  std::vector<Check> checks;
  for (const Particular& each : kParticular) {
    if (!each.refused) continue;
    checks.push_back({"", "policy_type " + std::string(each.attribute), [each](const Json& config) -> std::string {
                        const Json& value = config[each.attribute];
                        if (is_unset(value) || kind_of(config) == each.kinds) return "";
                        return fmt::format("{} is only for policies of the type {}, and this policy's type is {}.",
                                           each.attribute, each.kinds, kind_of(config));
                      }});
  }
  checks.push_back(
      {"", "policy_type target_tracking_configuration", [](const Json& config) {
         const bool needs = kind_of(config) == "TargetTrackingScaling";
         return needs && config["target_tracking_configuration"].empty()
                    ? "A policy of the type TargetTrackingScaling needs a block target_tracking_configuration."
                    : "";
       }});
  checks.push_back({"", "policy_type adjustment_type", [](const Json& config) -> std::string {
                      const std::string kind = kind_of(config);
                      const bool needs = kind == "SimpleScaling" || kind == "StepScaling";
                      return needs && config["adjustment_type"].is_null()
                                 ? fmt::format("A policy of the type {} needs adjustment_type.", kind)
                                 : "";
                    }});
  return checks;
}

// --- scheduled actions

// A size of -1 is one that the action leaves as it is; one that nobody names is zero. Times that the configuration
// leaves out are AWS's to set, from the recurrence.
Task<bool> put_schedule(Context& c) {
  Json params = Json::object();
  params["AutoScalingGroupName"] = c.planned["autoscaling_group_name"];
  params["ScheduledActionName"] = c.planned["scheduled_action_name"];
  for (const auto& [attribute, member] : {std::pair("min_size", "MinSize"), std::pair("max_size", "MaxSize"),
                                          std::pair("desired_capacity", "DesiredCapacity")}) {
    Json size = c.planned[attribute].is_number() ? c.planned[attribute] : Json(0);
    if (size != Json(-1)) params[member] = std::move(size);
  }
  put_if_set(params, "Recurrence", c, "recurrence");
  put_if_set(params, "TimeZone", c, "time_zone");
  for (const auto& [attribute, member] : {std::pair("start_time", "StartTime"), std::pair("end_time", "EndTime")}) {
    if (c.config.is_object() && c.config[attribute].is_string()) params[member] = c.config[attribute];
  }
  ApiResult done = co_await call_while(c, "autoscaling", "PutScheduledUpdateGroupAction", std::move(params),
                                       "ResourceContention", kPropagation);
  if (!done) co_return c.fail(done.error(), "writing");
  c.state["id"] = c.planned["scheduled_action_name"];
  co_return true;
}

Task<bool> read_schedule(Context& c) {
  Json action;
  bool ok = co_await read_named(c, kSchedules, action);
  if (!ok || c.state.is_null()) co_return ok;
  c.state = from_api(c.rows, action, c.state);
  for (const auto& [attribute, member] : {std::pair("min_size", "MinSize"), std::pair("max_size", "MaxSize"),
                                          std::pair("desired_capacity", "DesiredCapacity")}) {
    if (!action.contains(member)) c.state[attribute] = -1;
  }
  for (const char* name : {"arn", "end_time", "recurrence", "start_time", "time_zone"}) {
    if (c.state[name].is_null()) c.state[name] = "";
  }
  co_return true;
}

Task<bool> remove_schedule(Context& c) {
  bool ok = co_await remove_named(c, "DeleteScheduledAction", "ScheduledActionName");
  co_return ok;
}

Task<bool> recover_schedule(Context& c) {
  c.state["id"] = c.planned["scheduled_action_name"];
  Json action;
  bool ok = co_await read_named(c, kSchedules, action);
  co_return ok;
}

Task<bool> import_schedule(Context& c) {
  bool ok = co_await import_named(c, "scheduled_action_name");
  co_return ok;
}

// --- lifecycle hooks

Task<bool> put_hook(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "autoscaling", "PutLifecycleHook"));
  // A role or topic that was made a moment ago does not let the test message through yet.
  ApiResult done = co_await call_while(c, "autoscaling", "PutLifecycleHook", std::move(params),
                                       "Unable to publish test message to notification target", kPropagation);
  if (!done) co_return c.fail(done.error(), "writing");
  c.state["id"] = c.planned["name"];
  co_return true;
}

// The API answers for one group at a time; all hooks of a group share the call.
Task<Result<Json, ApiError>> find_hook(Context& c) {
  Json params = Json::object();
  params["AutoScalingGroupName"] = c.state["autoscaling_group_name"];
  ApiResult found = co_await c.backend.batches().share("autoscaling", "DescribeLifecycleHooks", params, c.region);
  Json hook = nullptr;
  if (!found && is_gone(found.error())) co_return hook;
  if (!found) co_return Failure<ApiError>{found.error()};
  for (const Json& each : found->value("LifecycleHooks", Json::array())) {
    if (text_at(each, "LifecycleHookName") == text_at(c.state, "name")) hook = each;
  }
  co_return hook;
}

Task<bool> read_hook(Context& c) {
  Result<Json, ApiError> hook = co_await find_hook(c);
  if (!hook) co_return c.fail(hook.error(), "reading");
  if (hook->is_null()) {
    c.state = nullptr;
    co_return true;
  }
  bool asked = c.state["heartbeat_timeout"].is_number() && c.state["heartbeat_timeout"] != Json(0);
  c.state = from_api(c.rows, *hook, c.state);
  // An hour is what AWS waits where nothing is said.
  if (!asked && c.state["heartbeat_timeout"] == Json(3600)) c.state["heartbeat_timeout"] = nullptr;
  if (c.state["default_result"].is_null()) c.state["default_result"] = "";
  co_return true;
}

Task<bool> remove_hook(Context& c) {
  bool ok = co_await remove_named(c, "DeleteLifecycleHook", "LifecycleHookName");
  co_return ok;
}

// Of another group it is another hook: the old one goes when the new one is there. What is left out of the
// configuration takes its default again, which only a new hook has.
Task<bool> update_hook(Context& c) {
  bool dropped = false;
  for (const char* name : {"heartbeat_timeout", "notification_metadata", "notification_target_arn", "role_arn"})
    dropped = dropped || (!c.prior[name].is_null() && c.planned[name].is_null());
  if (dropped && !c.changed("autoscaling_group_name")) {
    bool ok = co_await remove_hook(c);
    if (!ok) co_return false;
  }
  bool ok = co_await put_hook(c);
  if (ok && c.changed("autoscaling_group_name")) ok = co_await remove_hook(c);
  co_return ok;
}

Task<bool> recover_hook(Context& c) {
  Result<Json, ApiError> hook = co_await find_hook(c);
  if (!hook) co_return c.fail(hook.error(), "looking for");
  if (hook->is_object()) c.state["id"] = c.planned["name"];
  co_return true;
}

Task<bool> import_hook(Context& c) {
  bool ok = co_await import_named(c, "name");
  co_return ok;
}

}  // namespace

ResourceType autoscaling_policy() {
  ResourceType type(kNoData);
  type.name = "aws_autoscaling_policy";
  type.table = kPolicyTable;
  type.service = "autoscaling";
  type.title = "Auto Scaling Policy";
  type.checks = policy_checks();
  type.create = put_policy;
  type.read = read_policy;
  type.update = put_policy;
  type.remove = remove_policy;
  type.recover = recover_policy;
  type.import = import_policy;
  type.reads = "autoscaling:DescribePolicies";
  type.changes = "autoscaling:DeletePolicy autoscaling:PutScalingPolicy";
  return type;
}

ResourceType autoscaling_schedule() {
  ResourceType type(kNoData);
  type.name = "aws_autoscaling_schedule";
  type.table = kScheduleTable;
  type.service = "autoscaling";
  type.title = "Auto Scaling Scheduled Action";
  type.create = put_schedule;
  type.read = read_schedule;
  type.update = put_schedule;
  type.remove = remove_schedule;
  type.recover = recover_schedule;
  type.import = import_schedule;
  type.reads = "autoscaling:DescribeScheduledActions";
  type.changes = "autoscaling:DeleteScheduledAction autoscaling:PutScheduledUpdateGroupAction";
  return type;
}

ResourceType autoscaling_lifecycle_hook() {
  ResourceType type(kNoData);
  type.name = "aws_autoscaling_lifecycle_hook";
  type.table = kHookTable;
  type.service = "autoscaling";
  type.title = "Auto Scaling Lifecycle Hook";
  type.create = put_hook;
  type.read = read_hook;
  type.update = update_hook;
  type.remove = remove_hook;
  type.recover = recover_hook;
  type.import = import_hook;
  type.reads = "autoscaling:DescribeLifecycleHooks";
  type.changes = "autoscaling:DeleteLifecycleHook autoscaling:PutLifecycleHook";
  return type;
}

}  // namespace terrace::aws::types::aws_autoscaling_actions
