// Waits for the instances of an Auto Scaling group to come into service or to terminate.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "aws/provider/advice.h"
#include "aws/timestamp.h"
#include "aws/types/autoscaling/autoscaling.h"
#include "base/duration.h"

namespace terrace::aws::types {

namespace {

int64_t number_of(const Json& attributes, const char* name) {
  auto found = attributes.find(name);
  return found != attributes.end() && found->is_number() ? found->get<int64_t>() : 0;
}

// Describes how an API reports the health of a load balancer's targets.
struct Health {
  const char* service;
  const char* operation;
  const char* balancers;  // the group's member that lists the load balancers
  const char* parameter;
  const char* result;
  const char* good;
};
constexpr Health kHealth[] = {
    {"elb", "DescribeInstanceHealth", "LoadBalancerNames", "LoadBalancerName", "InstanceStates", "InService"},
    {"elbv2", "DescribeTargetHealth", "TargetGroupARNs", "TargetGroupArn", "TargetHealthDescriptions", "healthy"}};

// Removes from `instances` those that any load balancer of the group does not report as healthy.
Task<bool> keep_balanced(Context& c, const Json& group, std::set<std::string>& instances) {
  for (const Health& health : kHealth) {
    const Json balancers = group.value(health.balancers, Json::array());
    for (const Json& balancer : balancers) {
      Json params = one_member(health.parameter, balancer);
      ApiResult response = co_await c.call(health.service, health.operation, std::move(params));
      if (!response) co_return c.fail(response.error(), "reading the health of the instances of");
      std::set<std::string> healthy;
      for (const Json& each : response->value(health.result, Json::array())) {
        std::string id = text_at(each, "InstanceId"), state = text_at(each, "State");
        if (id.empty()) id = text_at(each.value("Target", Json::object()), "Id");
        if (state.empty()) state = text_at(each.value("TargetHealth", Json::object()), "State");
        if (state == health.good) healthy.insert(id);
      }
      std::erase_if(instances, [&](const std::string& id) { return !healthy.contains(id); });
    }
  }
  co_return true;
}

// Counted in instances, or in the units of their weights.
struct Capacity {
  int64_t in_service = 0;
  int64_t balanced = 0;  // healthy behind the load balancers
};

Duration capacity_timeout(const Json& attributes) {
  Result<Duration, std::string> given = parse_duration(text_at(attributes, "wait_for_capacity_timeout"));
  return given.ok() ? *given : Duration{0};
}

Capacity desired_capacity(const Context& c) {
  if (capacity_timeout(c.planned) == Duration{0}) return {};
  const bool is_first = c.prior.is_null() || resumes_capacity_wait(c);
  Capacity desired{number_of(c.planned, "min_size"), number_of(c.planned, "wait_for_elb_capacity")};
  // A capacity that the plan does not change may have been scaled since.
  if (is_first || c.changed("desired_capacity"))
    desired.in_service = std::max(desired.in_service, number_of(c.planned, "desired_capacity"));
  if (is_first && desired.balanced == 0) desired.balanced = number_of(c.planned, "min_elb_capacity");
  return desired;
}

std::set<std::string> instances_in_service(const Json& group) {
  std::set<std::string> ids;
  for (const Json& instance : list_at(group, "Instances")) {
    if (text_at(instance, "LifecycleState") == "InService" && text_at(instance, "HealthStatus") == "Healthy")
      ids.insert(text_at(instance, "InstanceId"));
  }
  return ids;
}

int64_t weight_of(const Json& group, const std::set<std::string>& ids) {
  int64_t sum = 0;
  for (const Json& instance : list_at(group, "Instances")) {
    const std::string units = text_at(instance, "WeightedCapacity");
    if (ids.contains(text_at(instance, "InstanceId")))
      sum += units.empty() ? 1 : std::strtoll(units.c_str(), nullptr, 10);
  }
  return sum;
}

struct FailedLaunches {
  Duration since{0};  // wall clock; older activities are ignored
  std::set<std::string> reported;
  std::string last;
};

// Reports each failure reason once. If AWS does not return the activities, the wait continues without them.
Task<void> report_failed_launches(Context& c, FailedLaunches& failed) {
  Json params = one_member("AutoScalingGroupName", c.text("id"));
  params["MaxRecords"] = 20;
  const ApiResult response = co_await c.call("autoscaling", "DescribeScalingActivities", std::move(params));
  if (!response) co_return;
  const Json activities = list_at(*response, "Activities");  // the newest first
  for (auto activity = activities.rbegin(); activity != activities.rend(); ++activity) {
    const std::string status = text_at(*activity, "StatusCode");
    std::string reason = text_at(*activity, "StatusMessage");
    if ((status != "Failed" && status != "Cancelled") || reason.empty()) continue;
    if (parse_timestamp(text_at(*activity, "StartTime")).value_or(failed.since) < failed.since) continue;
    std::ranges::replace_if(
        reason, [](unsigned char ch) { return std::iscntrl(ch) != 0; }, ' ');
    failed.last = reason;
    if (!c.report || !failed.reported.insert(reason).second) continue;
    c.report("A launch failed, and the group keeps trying: " + reason);
    if (const std::string words = launch_advice(reason); !words.empty()) c.report(words);
  }
}

bool give_up_waiting(Context& c, const std::string& why, const std::string& last_failure) {
  c.fail("waiting for the capacity of", why);
  std::string& detail = c.diagnostics.items().back().detail;
  if (!last_failure.empty()) detail = "The last failed launch: " + last_failure + "\n\n";
  detail += "The group is kept and continues to launch instances; the next run waits for it again. ";
  const std::string words = launch_advice(last_failure);
  detail += !words.empty()         ? words
            : last_failure.empty() ? "Run the same command again."
                                   : "Fix the cause, then run the same command again.";
  return false;
}

Task<bool> poll_capacity(Context& c, Capacity desired) {
  Loop& loop = c.backend.loop();
  const Duration limit =
      std::min(capacity_timeout(c.planned), c.backend.longest_capacity_wait.value_or(Duration::max()));
  const Duration until = loop.clock().monotonic() + limit;
  const std::string waited = limit < capacity_timeout(c.planned) ? "the time that -timeout allows"
                                                                 : text_at(c.planned, "wait_for_capacity_timeout");
  FailedLaunches failed;
  // AWS keeps activities for six weeks.
  if (!c.prior.is_null() && !resumes_capacity_wait(c)) failed.since = loop.clock().wall() - kPropagation;
  for (int attempt = 0;; ++attempt) {
    Result<Json, ApiError> group = co_await c.describe(kAutoScalingGroups, c.text("id"));
    if (!group) co_return c.fail(group.error(), "waiting for the capacity of");
    std::set<std::string> healthy = instances_in_service(*group);
    Capacity has{weight_of(*group, healthy), 0};
    if (has.in_service >= desired.in_service && desired.balanced > 0 && group->is_object()) {
      const bool ok = co_await keep_balanced(c, *group, healthy);
      if (!ok) co_return false;
      has.balanced = weight_of(*group, healthy);
    }
    if (has.in_service >= desired.in_service && has.balanced >= desired.balanced) co_return true;
    if (!flag_at(c.planned, "ignore_failed_scaling_activities")) co_await report_failed_launches(c, failed);
    const std::string missing =
        has.in_service < desired.in_service
            ? fmt::format("{} of {} instances are in service", has.in_service, desired.in_service)
            : fmt::format("{} of {} instances are healthy behind load balancers", has.balanced, desired.balanced);
    const Duration left = until - loop.clock().monotonic();
    if (left <= Duration{0}) co_return give_up_waiting(c, missing + " after " + waited, failed.last);
    const Duration pause = std::min<Duration>(left, std::chrono::seconds(std::min(1 << std::min(attempt, 4), 10)));
    const bool keep_waiting = co_await sleep_unless_interrupted(loop, pause, c.backend.is_interrupted);
    if (!keep_waiting) co_return give_up_waiting(c, "interrupted while " + missing, failed.last);
  }
}

}  // namespace

Task<bool> wait_for_capacity(Context& c) {
  const Capacity desired = desired_capacity(c);
  if (desired.in_service == 0 && desired.balanced == 0) co_return true;
  const bool ok = co_await poll_capacity(c, desired);
  if (!ok) defer_capacity_wait(c);
  co_return ok;
}

void defer_capacity_wait(Context& c) {
  c.state["wait_for_capacity_timeout"] = "0";
  c.is_resumable = true;
}

bool resumes_capacity_wait(const Context& c) {
  return text_at(c.prior, "wait_for_capacity_timeout") == "0" && capacity_timeout(c.planned) != Duration{0};
}

bool may_lack_capacity(const Context& c, const Json& group) {
  const Capacity desired = desired_capacity(c);
  return desired.balanced > 0 || weight_of(group, instances_in_service(group)) < desired.in_service;
}

Task<bool> drain_group(Context& c) {
  std::string name = c.text("id");
  Json params = one_member("AutoScalingGroupName", name);
  for (const char* size : {"MinSize", "MaxSize", "DesiredCapacity"}) params[size] = 0;
  ApiResult done = co_await c.call("autoscaling", "UpdateAutoScalingGroup", std::move(params));
  bool gone = !done && done.error().message.find("not found") != std::string::npos;
  if (gone) co_return true;
  if (!done) co_return c.fail(done.error(), "draining");
  for (Wait wait(c);;) {
    Result<Json, ApiError> group = co_await c.describe(kAutoScalingGroups, name);
    if (!group) co_return c.fail(group.error(), "draining");
    const Json instances = group->is_object() ? group->value("Instances", Json::array()) : Json::array();
    if (instances.empty()) co_return true;
    // Instances that are protected from scale-in would never terminate. The API accepts fifty per request.
    Json held = Json::array();
    for (const Json& instance : instances) {
      if (flag_at(instance, "ProtectedFromScaleIn") && held.size() < 50) held.push_back(instance["InstanceId"]);
    }
    if (!held.empty()) {
      Json free = one_member("AutoScalingGroupName", name);
      free["InstanceIds"] = std::move(held);
      free["ProtectedFromScaleIn"] = false;
      ApiResult freed = co_await c.call("autoscaling", "SetInstanceProtection", std::move(free));
      // An instance that has just terminated is no longer a member.
      if (!freed && freed.error().message.find("not part of Auto Scaling group") == std::string::npos)
        co_return c.fail(freed.error(), "removing scale-in protection from the instances of");
    }
    if (wait.is_over("draining", "it still has instances")) co_return false;
    co_await wait.pause();
  }
}

}  // namespace terrace::aws::types
