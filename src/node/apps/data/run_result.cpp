#include "node/apps/data/run_result.h"

#include "node/apps/tasks/swarm_logs.h"

namespace terrace::node {

namespace {

constexpr size_t kRunOutputBytes = 1U << 20U;
constexpr Duration kRunOutputTimeout = std::chrono::minutes(1);  // for a node to find a new manager
constexpr Duration kRunOutputPause = std::chrono::seconds(2);

}  // namespace

Task<Result<StepResult>> fetch_run_result(Loop& loop, DockerEngine& docker, DataStep step, Run run,
                                          ReadyNodes ready_nodes) {
  Result<StepResult> result = read_run_output(step, run, {});
  if (result.ok()) co_return result;  // this step prints no result
  const LogQuery query{.service = run.name(), .tail = 200, .max_bytes = kRunOutputBytes};
  const Duration deadline = loop.clock().monotonic() + kRunOutputTimeout;
  while (true) {
    const std::set<std::string> ready = ready_nodes();
    const LogResponse output = co_await read_swarm_logs(docker, query, ready);
    result = read_run_output(step, run, output.lines);
    if (result.ok() || run.state != RunState::kSucceeded) co_return result;
    if (!output.error.empty() && loop.clock().monotonic() < deadline) {
      co_await loop.sleep(kRunOutputPause);
      continue;
    }
    // The exit code shows that the database was dumped or replaced.
    if (needs_database(step.kind)) break;
    co_return Failure{result.error().message + (output.error.empty() ? "" : ": " + output.error)};
  }
  StepResult unread;
  unread.warnings.emplace_back(
      "It is unknown whether a part of the database was left out: the node's log can't be read.");
  co_return unread;
}

}  // namespace terrace::node
