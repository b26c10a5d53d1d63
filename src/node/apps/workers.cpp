#include "node/apps/workers.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "node/runtime/api_words.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr Duration kLookEvery = std::chrono::seconds(30);
constexpr Duration kBetweenChanges = std::chrono::minutes(5);
constexpr Duration kSpareFor = std::chrono::minutes(10);
constexpr Duration kNewsFor = std::chrono::hours(1);

}  // namespace

Task<Result<WorkerGroup::Group, std::string>> WorkerGroup::read() {
  Json params{{"AutoScalingGroupNames", Json::array({name_})}};
  const std::string service = "autoscaling";
  const std::string operation = "DescribeAutoScalingGroups";
  const aws::ApiResult answer = co_await client_.call(service, operation, std::move(params));
  if (!answer.ok()) co_return Failure{words_of(answer.error())};
  Group group;
  for (const Json& each : list_at(*answer, "AutoScalingGroups")) {
    group = {false, number_at(each, "MinSize"), number_at(each, "MaxSize"), number_at(each, "DesiredCapacity")};
    for (const Json& tag : list_at(each, "Tags"))
      group.is_automatic =
          group.is_automatic || (text_at(tag, "Key") == "Automatic" && text_at(tag, "Value") == "true");
  }
  co_return group;
}

void WorkerGroup::changed(std::string what) {
  changed_ = clock_.monotonic();
  spare_.clear();
  log_.write(LogLevel::kInfo, what);
  news_ = std::move(what);
}

std::string WorkerGroup::news() const {
  return changed_ && clock_.monotonic() - *changed_ < kNewsFor ? news_ : "";
}

Task<Status<std::string>> WorkerGroup::grow(Group group, Need need) {
  const uint64_t size = std::min(group.max, group.desired + need.workers);
  if (size <= group.desired) co_return Status<std::string>();
  Json params{{"AutoScalingGroupName", name_}, {"DesiredCapacity", size}, {"HonorCooldown", false}};
  const std::string service = "autoscaling";
  const std::string operation = "SetDesiredCapacity";
  const aws::ApiResult answer = co_await client_.call(service, operation, std::move(params));
  if (!answer.ok()) co_return Failure{words_of(answer.error())};
  changed(fmt::format("The workers grow from {} to {}: {}.", group.desired, size, need.why));
  co_return Status<std::string>();
}

// The group ends it by its lifecycle hook: the node's tasks move first.
Task<Status<std::string>> WorkerGroup::shrink(Group group, std::string instance) {
  if (group.desired <= group.min) co_return Status<std::string>();
  Json params{{"InstanceId", instance}, {"ShouldDecrementDesiredCapacity", true}};
  const std::string service = "autoscaling";
  const std::string operation = "TerminateInstanceInAutoScalingGroup";
  const aws::ApiResult answer = co_await client_.call(service, operation, std::move(params));
  if (!answer.ok()) co_return Failure{words_of(answer.error())};
  changed(fmt::format("The workers shrink from {} to {}: the others have room for what runs on {}.", group.desired,
                      group.desired - 1, instance));
  co_return Status<std::string>();
}

Task<Status<std::string>> WorkerGroup::step(const DockerView& docker) {
  const Duration now = clock_.monotonic();
  if (looked_ && now - *looked_ < kLookEvery) co_return Status<std::string>();
  looked_ = now;
  Need need = missing_workers(docker, clock_.wall());
  std::string spare = need.workers > 0 ? "" : spare_worker(docker).value_or("");
  if (spare != spare_) {
    spare_ = spare;
    spare_since_ = now;
  }
  const bool is_spare = !spare.empty() && now - spare_since_ >= kSpareFor;
  const bool may_change = !changed_ || now - *changed_ >= kBetweenChanges;
  if (!may_change || (need.workers == 0 && !is_spare)) co_return Status<std::string>();
  const Result<Group, std::string> group = co_await read();
  if (!group.ok()) co_return Failure{group.error()};
  if (!group->is_automatic) co_return Status<std::string>();
  Group known = *group;
  if (need.workers > 0) co_return co_await grow(known, std::move(need));
  co_return co_await shrink(known, std::move(spare));
}

}  // namespace terrace::node
