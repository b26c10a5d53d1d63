#include "node/apps/exit_watch.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <set>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "docker/labels.h"
#include "node/apps/tasks/task_causes.h"
#include "node/swarm/machines.h"

namespace terrace::node {

namespace {

// When a node shuts down, systemd may signal a container without Docker. This agent then ends before that time.
constexpr Duration kTimeAfterExit = std::chrono::seconds(3);
constexpr size_t kMaxEventBytes = 1U << 20U;

}  // namespace

Ender ender_by_events(const std::string& events) {
  std::set<std::string> actions;
  for (const std::string& line : split(events, '\n')) actions.insert(text_at(checked_json(line), "Action"));
  if (actions.contains("kill")) return Ender::kDocker;
  return actions.contains("die") ? Ender::kItself : Ender::kUnsure;
}

Task<Result<ExitWatch::Exit, DockerError>> ExitWatch::inspect(std::string container, Duration now) {
  const std::string path = "/containers/" + container + "/json";
  const DockerEngine::Response inspected = co_await docker_.get(path);
  if (!inspected.ok()) co_return Failure{inspected.error()};
  const bool is_of_node = has_ended_with_node(*inspected, std::chrono::seconds(boot_time(files_, root_)));
  Exit exit{container, is_of_node ? kEndedWithNode : exit_cause(*inspected),
            aws::timestamp_at(object_at(*inspected, "State"), "FinishedAt"), now};
  if (!exit.cause.empty())
    exit.ender = flag_at(object_at(*inspected, "State"), "OOMKilled") ? Ender::kItself : Ender::kDocker;
  co_return exit;
}

std::vector<std::string> ExitWatch::latest_tasks() const {
  std::vector<std::string> tasks;
  for (const auto& [task, exit] : exits_) tasks.push_back(task);
  std::ranges::stable_sort(tasks, std::greater(), [&](const std::string& task) { return exits_.at(task).finished; });
  tasks.resize(std::min(tasks.size(), kMaxReportedTasks));
  return tasks;
}

Task<Status<>> ExitWatch::find_enders(std::vector<std::string> tasks, Duration now) {
  std::optional<int64_t> until;  // by Docker's clock: it would wait for a later time
  for (const std::string& task : tasks) {
    Exit& exit = exits_.at(task);
    if (exit.ender != Ender::kNotTold || now - exit.seen < kTimeAfterExit) continue;
    if (!until) {
      const DockerEngine::Response info = co_await docker_.get("/info");
      if (!info.ok()) co_return Failure{info.error().message};
      until = whole_seconds(aws::timestamp_at(*info, "SystemTime"));
      if (*until <= 0) co_return Failure{std::string("Docker does not tell its time")};
    }
    std::string path = docker_path("/events", {{"container", {exit.container}}, {"event", {"die", "kill"}}});
    path += fmt::format("&since=1&until={}", *until);
    const Result<std::string, DockerError> events = co_await docker_.read(path, kMaxEventBytes);
    if (!events.ok()) co_return Failure{events.error().message};
    exit.ender = ender_by_events(*events);
  }
  co_return Status<>();
}

Task<Status<>> ExitWatch::update(WorkerReport& report, Duration now) {
  // Docker's own limit would leave out the oldest containers, which may be the last to exit.
  const std::string path =
      docker_path("/containers/json", {{"label", {kTaskIdLabel}}, {"status", {"exited"}}}) + "&all=1";
  const DockerEngine::Response containers = co_await docker_.get(path);
  if (!containers.ok()) co_return Failure{containers.error().message};
  std::map<std::string, Exit> exits;
  for (const nlohmann::json& container : *containers) {
    const std::string task = text_at(object_at(container, "Labels"), kTaskIdLabel);
    if (const auto known = exits_.find(task); known != exits_.end()) {
      exits.insert(*known);
      continue;
    }
    Result<Exit, DockerError> exit = co_await inspect(text_at(container, "Id"), now);
    if (exit.ok()) exits[task] = std::move(*exit);  // or else Docker has just removed it
  }
  exits_ = std::move(exits);
  const std::vector<std::string> latest = latest_tasks();
  const Status<> found = co_await find_enders(latest, now);
  report.exits.clear();
  std::map<std::string, Ender>& enders = report.enders.emplace();
  for (const std::string& task : latest) {
    const Exit& exit = exits_.at(task);
    if (report.exits.size() < kMaxReportedExits) report.exits[task] = exit.cause;
    if (exit.ender != Ender::kNotTold) enders[task] = exit.ender;
  }
  co_return found;
}

}  // namespace terrace::node
