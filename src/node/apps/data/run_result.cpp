#include "node/apps/data/run_result.h"

#include <fmt/format.h>

#include "base/try.h"
#include "node/apps/data/step_rules.h"
#include "node/apps/tasks/swarm_logs.h"

namespace terrace::node {

namespace {

constexpr size_t kRunOutputBytes = 1U << 20U;
constexpr Duration kRunOutputTimeout = std::chrono::minutes(1);  // for a node to find a new manager
constexpr Duration kRunOutputPause = std::chrono::seconds(2);
constexpr int64_t kOutageStartSeconds = 120;  // the node has pulled the image before the services were stopped

}  // namespace

Result<bool> has_result(const DataView& view, const DataJob& job, const Run* run) {
  // A node that is drained or paused may finish its run.
  if (run != nullptr && run->state == RunState::kRunning) return false;
  if (run == nullptr || run->is_active()) {
    TRY(may_run(view, job));
    if (run != nullptr && can_end_outage(job) && view.now - run->started >= kOutageStartSeconds)
      return Failure{fmt::format("it did not start within {} minutes", kOutageStartSeconds / 60)};
    return false;
  }
  if (job.step().kind == DataStep::kPull && has_pulled(*run)) return true;
  // Any other load without an exit code may have committed, and so is repeated until it ends.
  if (job.step().kind == DataStep::kLoad && job.attempt == 0 && run->preparation == Preparation::kRejected)
    return Failure{run->why};
  // Docker reports these after its own restart, and after a reboot.
  const bool is_killed = run->exit_code == 137 || run->exit_code == 255;
  if (run->state == RunState::kLost || is_killed || (!run->exit_code && !run->instance.empty()))
    return fail_with(Error::kInterrupted, run->why);
  if (!run->exit_code) return Failure{run->why};
  return true;
}

StepEffect effect_of(const Error& error, const Run* run) {
  if (error.code == Error::kInterrupted) return StepEffect::kUnknown;
  if (run == nullptr || run->exit_code.value_or(kNotTried) == kNotTried) return StepEffect::kNotBegun;
  return run->exit_code == kPartlyLoaded ? StepEffect::kPartial : StepEffect::kNone;
}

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
    if (rules_of(step).needs == StepRules::kDatabase) break;
    co_return Failure{result.error().message + (output.error.empty() ? "" : ": " + output.error)};
  }
  StepResult unread;
  unread.warnings.emplace_back(
      "It is unknown whether a part of the database was left out: the node's log can't be read.");
  co_return unread;
}

}  // namespace terrace::node
