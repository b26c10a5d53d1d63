#include "node/worker/exit_watch.h"

#include <algorithm>
#include <chrono>
#include <functional>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "docker/labels.h"
#include "node/apps/tasks/task_causes.h"
#include "node/swarm/machines.h"

namespace terrace::node {

namespace {

// When a node shuts down, systemd may signal a container without Docker. This agent then ends before that time.
constexpr Duration kTimeAfterExit = std::chrono::seconds(3);
constexpr size_t kMaxEventBytes = 4U << 20U;

}  // namespace

Task<Result<ExitWatch::Exit, DockerError>> ExitWatch::inspect(std::string container) {
  const std::string path = "/containers/" + container + "/json";
  const DockerEngine::Response inspected = co_await docker_.get(path);
  if (!inspected.ok()) co_return Failure{inspected.error()};
  const nlohmann::json& state = object_at(*inspected, "State");
  const bool is_of_node = has_ended_with_node(*inspected, std::chrono::seconds(boot_time(files_, root_)));
  Exit exit{container, is_of_node ? kEndedWithNode : exit_cause(*inspected), aws::timestamp_at(state, "StartedAt"),
            aws::timestamp_at(state, "FinishedAt"), clock_.monotonic()};
  // A start script may exit with 0 after the kernel has killed its program. Any other code is the task's own failure.
  const bool has_failed = flag_at(state, "OOMKilled") && number_at(state, "ExitCode") != 0;
  if (!exit.cause.empty()) exit.ender = has_failed ? Ender::kItself : Ender::kDocker;
  co_return exit;
}

std::vector<std::string> ExitWatch::latest_tasks() const {
  std::vector<std::string> tasks;
  for (const auto& [task, exit] : exits_) tasks.push_back(task);
  std::ranges::stable_sort(tasks, std::greater(), [&](const std::string& task) { return exits_.at(task).finished; });
  tasks.resize(std::min(tasks.size(), kMaxReportedTasks));
  return tasks;
}

Task<Status<>> ExitWatch::find_enders() {
  const std::string path = events_.next_path(clock_.wall());
  const Result<std::string, DockerError> lines = co_await docker_.read(path, kMaxEventBytes);
  if (!lines.ok()) co_return Failure{lines.error().message};
  events_.add(*lines, clock_.wall());
  for (auto& [task, exit] : exits_) {
    if (exit.ender == Ender::kNotTold && clock_.monotonic() - exit.seen >= kTimeAfterExit)
      exit.ender = events_.ender_of(exit.container, exit.started, exit.finished);
  }
  co_return Status<>();
}

Task<Status<>> ExitWatch::update(WorkerReport& report) {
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
    Result<Exit, DockerError> exit = co_await inspect(text_at(container, "Id"));
    if (exit.ok()) exits[task] = std::move(*exit);  // or else Docker has just removed it
  }
  exits_ = std::move(exits);
  const Status<> found = co_await find_enders();
  report.signalled = events_.signalled_tasks();
  report.exits.clear();
  std::map<std::string, Ender>& enders = report.enders.emplace();
  for (const std::string& task : latest_tasks()) {
    const Exit& exit = exits_.at(task);
    if (report.exits.size() < kMaxReportedExits) report.exits[task] = exit.cause;
    if (exit.ender != Ender::kNotTold) enders[task] = exit.ender;
  }
  co_return found;
}

}  // namespace terrace::node
