#include "node/swarm/departures.h"

#include <algorithm>

#include "app/stop_order.h"
#include "base/json_fields.h"
#include "docker/labels.h"
#include "docker/swarm_task.h"
#include "node/etcd/lifecycle_hook.h"

namespace terrace::node {

namespace {

constexpr Duration kDrainTakesEffect = std::chrono::seconds(10);
constexpr Duration kReleaseInterval = std::chrono::seconds(10);
constexpr Duration kHeartbeatInterval = std::chrono::minutes(1);  // a hook ends after five
constexpr int kMaxReleasesOfAPass = 50;  // each takes two requests to AWS, and the applications wait meanwhile

}  // namespace

Task<Leaving> termination_notice(InstanceMetadata& metadata) {
  // This path exists only in the two minutes before AWS interrupts a spot instance.
  const Result<std::optional<std::string>> notice = co_await metadata.get("meta-data/spot/instance-action");
  if (notice.ok() && *notice) co_return Leaving::kSpot;
  const Result<std::optional<std::string>> target =
      co_await metadata.get("meta-data/autoscaling/target-lifecycle-state");
  const bool is_terminating = target.ok() && target->value_or("") == "Terminated";
  co_return is_terminating ? Leaving::kScaleIn : Leaving::kNo;
}

Task<bool> is_empty(DockerEngine& docker) {
  const std::string path = docker_path("/containers/json", {{"label", {kServiceIdLabel}}});
  const DockerEngine::Response running = co_await docker.get(path);
  co_return running.ok() && running->empty();
}

// Docker names a task SERVICE.SLOT.ID, and that of a global service SERVICE.NODE.ID.
Task<Result<bool>> has_replicated_tasks(DockerEngine& docker) {
  const std::string path = docker_path("/containers/json", {{"label", {kServiceIdLabel}}});
  const DockerEngine::Response running = co_await docker.get(path);
  if (!running.ok()) co_return Failure{running.error().message};
  co_return std::any_of(running->begin(), running->end(), [](const nlohmann::json& container) {
    const nlohmann::json& labels = object_at(container, "Labels");
    const std::string end = "." + text_at(labels, "com.docker.swarm.node.id") + "." + text_at(labels, kTaskIdLabel);
    return !text_at(labels, "com.docker.swarm.task.name").ends_with(end);
  });
}

Task<Result<bool>> has_runs(DockerEngine& docker) {
  const std::string path = docker_path("/containers/json", {{"label", {kRunLabel}}});
  const DockerEngine::Response running = co_await docker.get(path);
  if (!running.ok()) co_return Failure{running.error().message};
  co_return !running->empty();
}

// Returns the longest grace period of the tasks that are still there, or nullopt without any.
Task<Result<std::optional<Duration>>> Departures::time_for_tasks(std::vector<std::string> entries) {
  const std::string path = docker_path("/tasks", {{"node", entries}});
  const DockerEngine::Response tasks = co_await docker_.get(path);
  if (!tasks.ok()) co_return Failure{tasks.error().message};
  std::optional<Duration> longest;
  for (const SwarmTask& task : parse_tasks(*tasks)) {
    if (task.state == TaskState::kRunning || task.state == TaskState::kStarting)
      longest = std::max(longest.value_or(Duration{0}), std::min(task.spec.stop_grace, kLongestDrain));
  }
  co_return longest;
}

std::vector<Departure> departures_in(const SwarmView& view) {
  const SwarmIndex index(view);
  std::unordered_map<const SwarmPeer*, std::vector<std::string>> entries;
  for (const SwarmEntry& each : view.engine.entries) entries[index.owner(each)].push_back(each.id);
  std::vector<Departure> departures;
  for (const SwarmPeer& each : view.peers) {
    if (!each.is_etcd() && each.leaving == Leaving::kScaleIn)
      departures.push_back({each.instance, each.role, std::move(entries[&each])});
  }
  return departures;
}

Task<Status<>> Departures::reconcile(std::vector<Departure> departures) {
  const Duration now = clock_.monotonic();
  std::map<std::string, Progress> progress;
  for (const Departure& each : departures) {
    const auto known = progress_.find(each.instance);
    progress[each.instance] = known == progress_.end() ? Progress{now, false} : known->second;
  }
  progress_ = std::move(progress);
  int releases = 0;
  for (const Departure& each : departures) {
    Progress& mine = progress_.at(each.instance);
    if (mine.is_released || now < mine.next_release || now - mine.since <= kDrainTakesEffect) continue;
    LifecycleHook hook(client_, cluster_ + "-" + each.role, each.instance);
    if (!each.entries.empty()) {
      const Result<std::optional<Duration>> grace = co_await time_for_tasks(each.entries);
      if (!grace.ok()) co_return Failure{grace.error()};
      if (*grace && now - mine.since < **grace + SwarmPolicy{}.drain_timeout) {
        if (now - std::max(mine.since, mine.extended) < kHeartbeatInterval) continue;
        mine.extended = now;
        const Status<> extended = co_await hook.extend();
        if (!extended.ok())
          log_.write(LogLevel::kWarn, "delaying the end of " + each.instance + ": " + extended.error().message);
        continue;
      }
    }
    const Result<bool> released = co_await hook.try_release();
    if (!released.ok()) co_return Failure{released.error()};
    mine.is_released = *released;
    mine.next_release = now + kReleaseInterval;
    if (*released) log_.write(LogLevel::kInfo, each.instance + " is drained and can be terminated");
    if (++releases == kMaxReleasesOfAPass) break;
  }
  co_return Status<>();
}

}  // namespace terrace::node
