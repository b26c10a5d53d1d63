#include "node/swarm/departures.h"

#include <algorithm>

#include "base/json_fields.h"
#include "node/etcd/scaling_group.h"

namespace terrace::node {

using Json = nlohmann::json;

Task<Leaving> termination_notice(InstanceMetadata& metadata) {
  // This path exists only in the two minutes before AWS interrupts a spot instance.
  const std::string spot = "meta-data/spot/instance-action";
  const Result<std::optional<std::string>, std::string> notice = co_await metadata.get(spot);
  if (notice.ok() && *notice) co_return Leaving::kSpot;
  const std::string lifecycle = "meta-data/autoscaling/target-lifecycle-state";
  const Result<std::optional<std::string>, std::string> target = co_await metadata.get(lifecycle);
  const bool is_terminating = target.ok() && target->value_or("") == "Terminated";
  co_return is_terminating ? Leaving::kScaleIn : Leaving::kNo;
}

Task<bool> is_empty(DockerEngine& docker) {
  const std::string path = docker_path("/containers/json", {{"label", {"com.docker.swarm.service.id"}}});
  const DockerEngine::Response running = co_await docker.get(path);
  co_return running.ok() && running->empty();
}

Task<Result<bool, std::string>> Departures::has_tasks(std::string entry) {
  const std::string path = docker_path("/tasks", {{"node", {entry}}});
  const DockerEngine::Response tasks = co_await docker_.get(path);
  if (!tasks.ok()) co_return Failure{tasks.error().message};
  co_return std::any_of(tasks->begin(), tasks->end(), [](const Json& task) {
    const std::string state = text_at(object_at(task, "Status"), "State");
    return state == "running" || state == "starting";
  });
}

Task<Status<std::string>> Departures::reconcile(std::vector<SwarmPeer> peers) {
  const SwarmPolicy policy;
  const Duration now = clock_.monotonic();
  std::map<std::string, Duration> since;
  for (const SwarmPeer& each : peers) {
    if (each.role == "etcd" || each.leaving != Leaving::kScaleIn || released_.contains(each.instance)) continue;
    const auto known = since_.find(each.instance);
    since[each.instance] = known == since_.end() ? now : known->second;
  }
  since_ = since;
  for (const SwarmPeer& each : peers) {
    const auto leaving = since.find(each.instance);
    if (leaving == since.end()) continue;
    if (now - leaving->second < policy.drain_timeout && each.membership && !each.membership->node.empty()) {
      const Result<bool, std::string> busy = co_await has_tasks(each.membership->node);
      if (!busy.ok()) co_return Failure{busy.error()};
      // The leader's last poll may predate the notice. It drains the node in its next pass.
      const bool is_drained = now - leaving->second > std::chrono::seconds(10);
      if (*busy || !is_drained) continue;
    }
    ScalingGroup group(client_, metadata_, cluster_ + "-" + each.role, Instance{each.instance, each.address, {}});
    const Status<std::string> released = co_await group.release();
    if (!released.ok()) co_return released;
    released_.insert(each.instance);
    log_.write(LogLevel::kInfo, each.instance + " is drained and can be terminated");
  }
  co_return Status<std::string>();
}

}  // namespace terrace::node
