#include "node/etcd/aws_groups.h"

#include <algorithm>

#include "aws/to_error.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr Duration kQuickLookupsFor = std::chrono::minutes(10);

GroupView parse_group_view(const nlohmann::json& group) {
  GroupView view;
  view.desired = static_cast<int>(number_at(group, "DesiredCapacity"));
  view.min = static_cast<int>(number_at(group, "MinSize"));
  view.max = static_cast<int>(number_at(group, "MaxSize"));
  for (const nlohmann::json& each : list_at(group, "SuspendedProcesses"))
    view.suspended.insert(text_at(each, "ProcessName"));
  for (const nlohmann::json& tag : list_at(group, "Tags")) {
    if (text_at(tag, "Key") == "Automatic") view.is_automatic = text_at(tag, "Value") == "true";
  }
  for (const nlohmann::json& each : list_at(group, "Instances")) {
    const std::string health = text_at(each, "HealthStatus");
    view.instances.push_back({text_at(each, "InstanceId"), "", text_at(each, "LifecycleState"),
                              text_at(each, "AvailabilityZone"), equal_ignoring_case(health, "Unhealthy"),
                              flag_at(each, "ProtectedFromScaleIn")});
  }
  std::sort(view.instances.begin(), view.instances.end(),
            [](const Instance& a, const Instance& b) { return a.id < b.id; });
  return view;
}

}  // namespace

AwsGroups::AwsGroups(Loop& loop, aws::Client& client, const std::string& cluster, const std::string& etcd_group)
    : clock_(loop.clock()),
      client_(client),
      roles_{{etcd_group, "etcd"}, {cluster + "-worker", "worker"}, {cluster + "-admiral", "admiral"}},
      turn_(loop, 1) {}

Task<ClusterGroups::Listed> AwsGroups::list(Duration max_age) {
  const Duration called = clock_.monotonic();
  // An error is kept briefly, so that the readers do not each repeat the request.
  const auto is_fresh = [&] {
    return last_ && called - requested_ < (last_->ok() ? max_age : std::min(max_age, kBusyListingAge));
  };
  if (is_fresh()) co_return *last_;
  Semaphore::Acquire acquire = turn_.acquire();
  co_await acquire;
  if (!is_fresh()) {
    const Duration now = clock_.monotonic();
    Listed listed = co_await catch_exceptions(request_listing());
    last_.emplace(std::move(listed));
    requested_ = now;
  }
  turn_.release();
  co_return *last_;
}

Task<ClusterGroups::Listed> AwsGroups::request_listing() {
  auto listing = std::make_shared<GroupListing>();
  listing->time = clock_.monotonic();
  nlohmann::json params;
  for (const auto& [name, role] : roles_) params["AutoScalingGroupNames"].push_back(name);
  const aws::ApiResult response =
      co_await client_.call_all("autoscaling", "DescribeAutoScalingGroups", std::move(params));
  if (!response.ok()) co_return Failure{aws::to_error(response.error())};
  for (const nlohmann::json& group : list_at(*response, "AutoScalingGroups")) {
    const auto role = roles_.find(text_at(group, "AutoScalingGroupName"));
    if (role != roles_.end()) listing->groups[role->second] = parse_group_view(group);
  }
  std::map<std::string, std::string> addresses;
  for (auto& [role, group] : listing->groups) {
    const Status<> learned = co_await learn_addresses(group);
    // etcd must be able to recover without the addresses of other nodes.
    if (!learned.ok() && role == "etcd") co_return Failure{learned.error()};
    for (Instance& instance : group.instances) {
      const auto known = addresses_.find(instance.id);
      if (known == addresses_.end()) continue;
      instance.address = known->second;
      addresses.insert(*known);
    }
  }
  addresses_ = std::move(addresses);
  co_return Listed(std::shared_ptr<const GroupListing>(std::move(listing)));
}

Task<Status<>> AwsGroups::learn_addresses(const GroupView& group) {
  std::vector<std::string> unknown;
  for (const Instance& instance : group.instances)
    if (!addresses_.contains(instance.id)) unknown.push_back(instance.id);
  const Result<std::vector<nlohmann::json>> found = co_await describe(std::move(unknown));
  if (!found.ok()) co_return Failure{found.error()};
  for (const nlohmann::json& instance : *found) {
    const std::string address = text_at(instance, "PrivateIpAddress");
    if (!address.empty()) addresses_[text_at(instance, "InstanceId")] = address;
  }
  co_return Status<>();
}

Task<Result<std::vector<nlohmann::json>>> AwsGroups::describe(std::vector<std::string> instances) {
  std::vector<nlohmann::json> found;
  if (instances.empty()) co_return found;
  // With a filter, an id that EC2 does not know is no error.
  nlohmann::json filter{{"Name", "instance-id"}, {"Values", instances}};
  nlohmann::json params{{"Filters", nlohmann::json::array({std::move(filter)})}};
  const aws::ApiResult response = co_await client_.call_all("ec2", "DescribeInstances", std::move(params));
  if (!response.ok()) co_return Failure{aws::to_error(response.error())};
  for (const nlohmann::json& reservation : list_at(*response, "Reservations")) {
    for (const nlohmann::json& instance : list_at(reservation, "Instances")) found.push_back(instance);
  }
  co_return found;
}

Task<std::set<std::string>> AwsGroups::terminated(std::set<std::string> instances) {
  const Duration now = clock_.monotonic();
  std::erase_if(lookups_, [&](const auto& each) { return now - each.second.wanted > kQuickLookupsFor; });
  std::vector<std::string> due;
  for (const std::string& id : instances) {
    Lookup& lookup = lookups_.try_emplace(id, Lookup{now, std::nullopt}).first->second;
    lookup.wanted = now;
    const Duration interval = now - lookup.first < kQuickLookupsFor ? kBusyListingAge : kIdleListingAge;
    if (lookup.is_terminated || (lookup.last && now - *lookup.last < interval)) continue;
    lookup.last = now;
    due.push_back(id);
  }
  const Result<std::vector<nlohmann::json>> found = co_await describe(std::move(due));
  if (found.ok()) {
    for (const nlohmann::json& instance : *found) {
      if (text_at(object_at(instance, "State"), "Name") == "terminated")
        lookups_[text_at(instance, "InstanceId")].is_terminated = true;
    }
  }
  std::erase_if(instances, [&](const std::string& id) { return !lookups_[id].is_terminated; });
  co_return instances;
}

}  // namespace terrace::node
