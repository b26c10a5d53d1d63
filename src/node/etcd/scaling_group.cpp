#include "node/etcd/scaling_group.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "node/etcd/lifecycle_hook.h"
#include "node/runtime/api_error.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

const std::string kAutoscaling = "autoscaling";

}  // namespace

Task<Status<std::string>> ScalingGroup::learn_addresses(std::vector<std::string> instances) {
  // By a filter: an id that EC2 has forgotten is no error then.
  Json filter{{"Name", "instance-id"}, {"Values", instances}};
  Json params{{"Filters", Json::array({std::move(filter)})}};
  const std::string service = "ec2";
  const std::string operation = "DescribeInstances";
  const aws::ApiResult answer = co_await client_.call_all(service, operation, std::move(params));
  if (!answer.ok()) co_return Failure{error_message(answer.error())};
  for (const Json& reservation : list_at(*answer, "Reservations")) {
    for (const Json& instance : list_at(reservation, "Instances")) {
      const std::string address = text_at(instance, "PrivateIpAddress");
      if (!address.empty()) addresses_[text_at(instance, "InstanceId")] = address;
    }
  }
  co_return Status<std::string>();
}

Task<Result<GroupView, std::string>> ScalingGroup::list() {
  Json params{{"AutoScalingGroupNames", Json::array({name_})}};
  const std::string operation = "DescribeAutoScalingGroups";
  const aws::ApiResult answer = co_await client_.call(kAutoscaling, operation, std::move(params));
  if (!answer.ok()) co_return Failure{error_message(answer.error())};
  const Json& groups = list_at(*answer, "AutoScalingGroups");
  if (groups.empty()) co_return Failure{fmt::format("there is no autoscaling group {}", name_)};
  GroupView view;
  view.desired = static_cast<int>(number_at(groups.front(), "DesiredCapacity"));
  std::vector<std::string> unknown;
  for (const Json& each : list_at(groups.front(), "Instances")) {
    Instance instance;
    instance.id = text_at(each, "InstanceId");
    instance.lifecycle = text_at(each, "LifecycleState");
    if (!addresses_.contains(instance.id)) unknown.push_back(instance.id);
    view.instances.push_back(std::move(instance));
  }
  if (!unknown.empty()) {
    const Status<std::string> learned = co_await learn_addresses(std::move(unknown));
    if (!learned.ok()) co_return Failure{learned.error()};
  }
  for (Instance& instance : view.instances) {
    const auto known = addresses_.find(instance.id);
    if (known != addresses_.end()) instance.address = known->second;
  }
  std::erase_if(addresses_, [&](const auto& known) { return view.find(known.first) == nullptr; });
  // The group may have dropped this instance from its list before its end.
  bool let_go = false;
  if (view.find(me_.id) == nullptr) let_go = co_await is_let_go();
  if (let_go) view.instances.push_back(Instance{me_.id, me_.address, "Terminating:Wait"});
  co_return view;
}

// What the group has decided of this instance, as instance metadata tells it (EC2 Auto Scaling User Guide, "Retrieve
// the target lifecycle state through instance metadata").
Task<bool> ScalingGroup::is_let_go() {
  const std::string path = "meta-data/autoscaling/target-lifecycle-state";
  const Result<std::optional<std::string>, std::string> state = co_await metadata_.get(path);
  co_return state.ok() && *state&&** state == "Terminated";
}

Task<Status<std::string>> ScalingGroup::release() {
  LifecycleHook hook(client_, name_, me_.id);
  co_return co_await hook.release();
}

}  // namespace terrace::node
