#include "node/worker/task_finisher.h"

#include "app/stop_order.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "node/apps/tasks/stopping.h"

namespace terrace::node {

namespace {

constexpr Duration kFinishCallGap = std::chrono::seconds(30);  // after which the node counts as staying
// Until the leader has paused the node, Docker would start a stopped task here again.
constexpr Duration kPauseTakesEffect = std::chrono::seconds(6);
constexpr Duration kFinishPatience = std::chrono::minutes(1);  // with etcd and Docker, and beyond a grace period

}  // namespace

bool TaskFinisher::is_current() const {
  return attempt_ && parts_.loop.clock().monotonic() - attempt_->last_call < kFinishCallGap;
}

// If it can't tell for a minute, the drain still gives each task some minutes.
Task<bool> TaskFinisher::finish() {
  const Duration now = parts_.loop.clock().monotonic();
  if (!is_current()) attempt_ = Attempt{now};
  attempt_->last_call = now;
  if (attempt_->is_done) co_return true;
  const Result<bool> is_empty = co_await stop_tasks();
  warnings_.check("letting tasks finish their work", is_empty);
  if (is_empty.ok()) attempt_->last_seen = now;
  const bool is_late = now - attempt_->paused.value_or(now) > kLongestDrain + kFinishPatience;
  attempt_->is_done = is_empty.ok() ? *is_empty || is_late : now - attempt_->last_seen > kFinishPatience;
  co_return attempt_->is_done;
}

// Returns whether none is left.
Task<Result<bool>> TaskFinisher::stop_tasks() {
  const Result<std::optional<KeyValue>> stored = co_await parts_.etcd.get_from_any(parts_.endpoints(), kFinishingKey);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (!*stored) co_return true;
  const nlohmann::json seconds = checked_json((*stored)->value);
  attempt_->rest =
      std::chrono::seconds(std::min<uint64_t>(number_at(seconds, kOtherServices), whole_seconds(kLongestDrain)));
  const std::string path = docker_path("/containers/json", {{"label", {kServiceIdLabel}}});
  const DockerEngine::Response running = co_await parts_.docker.get(path);
  if (!running.ok()) co_return Failure{running.error().message};
  const Duration now = parts_.loop.clock().monotonic();
  bool is_empty = true;
  for (const nlohmann::json& container : *running) {
    const uint64_t grace = number_at(seconds, text_at(object_at(container, "Labels"), kServiceNameLabel).c_str());
    if (grace == 0) continue;
    is_empty = false;
    if (!attempt_->paused) {
      attempt_->paused = now;
      parts_.begun();
    }
    const std::string id = text_at(container, "Id");
    if (now - *attempt_->paused >= kPauseTakesEffect && attempt_->stopped.insert(id).second)
      parts_.loop.spawn(stop(id, grace));
  }
  co_return is_empty;
}

Task<void> TaskFinisher::stop(std::string container, uint64_t seconds) {
  parts_.log.write(LogLevel::kInfo, "stopping the container " + container + " before the others");
  std::vector<std::string> words = {"stop", "-t", std::to_string(seconds), "--", container};
  const Result<std::string, DockerError> ran =
      co_await parts_.docker.run(std::move(words), kLongestDrain + kFinishPatience);
  if (ran.ok()) co_return;
  warnings_.warn("stopping a task", ran.error().last_line());
  attempt_->stopped.erase(container);
}

}  // namespace terrace::node
