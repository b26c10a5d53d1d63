#include "node/apps/state/change_watch.h"

#include <algorithm>
#include <utility>

#include "docker/labels.h"
#include "docker/swarm_task.h"
#include "node/runtime/background_task.h"
#include "records/catalog.h"

namespace terrace::node {

bool has_young_rollout(const std::map<std::string, AppRecord>& records, Duration now) {
  constexpr Duration kYoungRollout = std::chrono::seconds(30);
  return std::ranges::any_of(records, [&](const auto& each) {
    const AppPhase phase = each.second.phase;
    return (phase == AppPhase::kDeploying || phase == AppPhase::kRollingBack || phase == AppPhase::kRemoving) &&
           now - std::chrono::seconds(each.second.since) < kYoungRollout;
  });
}

Task<bool> ChangeWatch::poll(bool has_runs) {
  Result<bool> has_ended = false;
  Result<bool> has_request = false;
  if (has_runs) has_ended = co_await catch_exceptions(has_ended_run());
  if (activity_.is_recent()) has_request = co_await catch_exceptions(has_new_request());
  co_return (has_ended.ok() && *has_ended) || (has_request.ok() && *has_request);
}

Task<Result<bool>> ChangeWatch::has_new_request() {
  const Result<Stored<Notification>> stored = co_await kAppsNotification.read(store_, IfDamaged::kNoValue);
  if (!stored.ok()) co_return Failure{stored.error()};
  co_return std::exchange(notification_, stored->object.body) != stored->object.body;
}

Task<Result<bool>> ChangeWatch::has_ended_run() {
  const std::string path = docker_path("/tasks", {{"label", {kRunLabel}}});
  const DockerEngine::Response tasks = co_await docker_.get(path);
  if (!tasks.ok()) co_return Failure{tasks.error().message};
  std::set<std::string> ended;
  for (const SwarmTask& task : parse_tasks(*tasks)) {
    if (!task.may_still_run()) ended.insert(task.id);
  }
  const bool is_new = !std::ranges::includes(ended_, ended);
  ended_ = std::move(ended);
  co_return is_new;
}

}  // namespace terrace::node
