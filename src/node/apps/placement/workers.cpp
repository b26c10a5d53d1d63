#include "node/apps/placement/workers.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/to_error.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr Duration kGroupPollInterval = std::chrono::seconds(30);
constexpr Duration kCooldown = std::chrono::minutes(5);
constexpr Duration kUnplacedGracePeriod = std::chrono::minutes(1);
constexpr Duration kSpareFor = std::chrono::minutes(10);
constexpr Duration kChangeShownFor = std::chrono::hours(1);

}  // namespace

Task<Result<WorkerGroup::Group>> WorkerGroup::read(Duration max_age) {
  const ClusterGroups::Listed listing = co_await groups_.list(max_age);
  if (!listing.ok()) co_return Failure{listing.error()};
  const GroupView* group = (*listing)->find("worker");
  if (group == nullptr) co_return Group{};
  co_return Group{group->is_automatic, static_cast<uint64_t>(group->min), static_cast<uint64_t>(group->max),
                  static_cast<uint64_t>(group->desired)};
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

Task<Status<>> WorkerGroup::grow(Group group, WorkerShortage shortage) {
  const uint64_t size = std::min(group.max, group.desired + shortage.workers);
  if (size <= group.desired) co_return Status<>();
  Json params{{"AutoScalingGroupName", name_}, {"DesiredCapacity", size}, {"HonorCooldown", false}};
  const aws::ApiResult response = co_await client_.call("autoscaling", "SetDesiredCapacity", std::move(params));
  if (!response.ok()) co_return Failure{aws::to_error(response.error())};
  changed(fmt::format("Scaling the workers from {} to {}: {}.", group.desired, size, shortage.why));
  co_return Status<>();
}

// The group's lifecycle hook delays the termination until the node is drained.
Task<Status<>> WorkerGroup::shrink(Group group, std::string instance) {
  if (group.desired <= group.min) co_return Status<>();
  Result<NodeVolumes> volumes = co_await read_volumes_();
  if (!volumes.ok()) co_return Failure{volumes.error()};
  read_ = std::move(*volumes);
  if (read_.contains(instance)) co_return Status<>();
  Json params{{"InstanceId", instance}, {"ShouldDecrementDesiredCapacity", true}};
  const aws::ApiResult response =
      co_await client_.call("autoscaling", "TerminateInstanceInAutoScalingGroup", std::move(params));
  if (!response.ok()) co_return Failure{aws::to_error(response.error())};
  changed(fmt::format("Scaling the workers from {} to {}: the other workers have room for the tasks of {}.",
                      group.desired, group.desired - 1, instance));
  co_return Status<>();
}

Task<Status<>> WorkerGroup::reconcile(const DockerView& docker, const VolumeLedger& ledger, WorkerShortage unplaced) {
  const Duration now = clock_.monotonic();
  if (polled_ && now - *polled_ < kGroupPollInterval) co_return Status<>();
  polled_ = now;
  WorkerShortage shortage = missing_workers(docker, clock_.wall());
  // A terminated worker's replacement may be on its way.
  if (unplaced.workers == 0) unplaced_since_ = now;
  if (shortage.workers == 0 && now - unplaced_since_ >= kUnplacedGracePeriod) shortage = std::move(unplaced);
  NodeVolumes volumes = volumes_by_instance(ledger, docker);
  volumes.insert(read_.begin(), read_.end());
  std::string spare = shortage.workers > 0 ? "" : spare_worker(docker, volumes).value_or("");
  if (spare != spare_) {
    spare_ = spare;
    spare_since_ = now;
  }
  const bool is_spare = !spare.empty() && now - spare_since_ >= kSpareFor;
  const bool may_change = !changed_ || now - *changed_ >= kCooldown;
  if (!may_change || (shortage.workers == 0 && !is_spare)) co_return Status<>();
  // A spare worker or a shortage can last for days. Only a group that can change is worth a new listing.
  Result<Group> group = co_await read(kIdleListingAge);
  if (group.ok() && group->is_automatic &&
      (shortage.workers > 0 ? group->desired < group->max : group->desired > group->min))
    group = co_await read(Duration{0});
  if (!group.ok()) co_return Failure{group.error()};
  if (!group->is_automatic) co_return Status<>();
  Group known = *group;
  if (shortage.workers > 0) co_return co_await grow(known, std::move(shortage));
  co_return co_await shrink(known, std::move(spare));
}

}  // namespace terrace::node
