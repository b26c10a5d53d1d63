#include "node/apps/workers.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "node/runtime/api_error.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr Duration kGroupPollInterval = std::chrono::seconds(30);
constexpr Duration kCooldown = std::chrono::minutes(5);
constexpr Duration kSpareFor = std::chrono::minutes(10);
constexpr Duration kChangeShownFor = std::chrono::hours(1);

}  // namespace

Task<Result<WorkerGroup::Group, std::string>> WorkerGroup::read() {
  Json params{{"AutoScalingGroupNames", Json::array({name_})}};
  const std::string service = "autoscaling";
  const std::string operation = "DescribeAutoScalingGroups";
  const aws::ApiResult response = co_await client_.call(service, operation, std::move(params));
  if (!response.ok()) co_return Failure{error_message(response.error())};
  Group group;
  for (const Json& each : list_at(*response, "AutoScalingGroups")) {
    group = {false, number_at(each, "MinSize"), number_at(each, "MaxSize"), number_at(each, "DesiredCapacity")};
    for (const Json& tag : list_at(each, "Tags"))
      group.is_automatic =
          group.is_automatic || (text_at(tag, "Key") == "Automatic" && text_at(tag, "Value") == "true");
  }
  co_return group;
}

void WorkerGroup::changed(std::string message) {
  changed_ = clock_.monotonic();
  spare_.clear();
  log_.write(LogLevel::kInfo, message);
  last_change_ = std::move(message);
}

std::string WorkerGroup::last_change() const {
  return changed_ && clock_.monotonic() - *changed_ < kChangeShownFor ? last_change_ : "";
}

Task<Status<std::string>> WorkerGroup::grow(Group group, WorkerShortage shortage) {
  const uint64_t size = std::min(group.max, group.desired + shortage.workers);
  if (size <= group.desired) co_return Status<std::string>();
  Json params{{"AutoScalingGroupName", name_}, {"DesiredCapacity", size}, {"HonorCooldown", false}};
  const std::string service = "autoscaling";
  const std::string operation = "SetDesiredCapacity";
  const aws::ApiResult response = co_await client_.call(service, operation, std::move(params));
  if (!response.ok()) co_return Failure{error_message(response.error())};
  changed(fmt::format("The workers grow from {} to {}: {}.", group.desired, size, shortage.why));
  co_return Status<std::string>();
}

// The group's lifecycle hook delays the termination until the node is drained.
Task<Status<std::string>> WorkerGroup::shrink(Group group, std::string instance) {
  if (group.desired <= group.min) co_return Status<std::string>();
  Json params{{"InstanceId", instance}, {"ShouldDecrementDesiredCapacity", true}};
  const std::string service = "autoscaling";
  const std::string operation = "TerminateInstanceInAutoScalingGroup";
  const aws::ApiResult response = co_await client_.call(service, operation, std::move(params));
  if (!response.ok()) co_return Failure{error_message(response.error())};
  changed(fmt::format("The workers shrink from {} to {}: the others have room for what runs on {}.", group.desired,
                      group.desired - 1, instance));
  co_return Status<std::string>();
}

Task<Status<std::string>> WorkerGroup::reconcile(const DockerView& docker) {
  const Duration now = clock_.monotonic();
  if (polled_ && now - *polled_ < kGroupPollInterval) co_return Status<std::string>();
  polled_ = now;
  WorkerShortage shortage = missing_workers(docker, clock_.wall());
  std::string spare = shortage.workers > 0 ? "" : spare_worker(docker).value_or("");
  if (spare != spare_) {
    spare_ = spare;
    spare_since_ = now;
  }
  const bool is_spare = !spare.empty() && now - spare_since_ >= kSpareFor;
  const bool may_change = !changed_ || now - *changed_ >= kCooldown;
  if (!may_change || (shortage.workers == 0 && !is_spare)) co_return Status<std::string>();
  const Result<Group, std::string> group = co_await read();
  if (!group.ok()) co_return Failure{group.error()};
  if (!group->is_automatic) co_return Status<std::string>();
  Group known = *group;
  if (shortage.workers > 0) co_return co_await grow(known, std::move(shortage));
  co_return co_await shrink(known, std::move(spare));
}

}  // namespace terrace::node
