#include <fmt/format.h>

#include "node/runtime/supervisor.h"

namespace terrace::node {

Task<Result<int, std::string>> SystemdUnit::ask(std::vector<std::string> words) {
  words.insert(words.begin(), "systemctl");
  words.push_back(unit_);
  ChildProcess asked(loop_, std::move(words));
  const Status<std::string> started = asked.launch();
  if (!started.ok()) co_return Failure{started.error()};
  co_return co_await asked.ended();
}

Task<Status<std::string>> SystemdUnit::start() {
  const std::vector<std::string> start = {"start"};
  Result<int, std::string> code = co_await ask(start);
  if (code.ok() && *code != 0) {
    // A unit that was started too often is not started again before that is forgiven.
    const std::vector<std::string> forgive = {"reset-failed"};
    const Result<int, std::string> forgiven = co_await ask(forgive);
    if (forgiven.ok() && *forgiven == 0) code = co_await ask(start);
  }
  if (!code.ok()) co_return Failure{code.error()};
  if (*code == 0) co_return Status<std::string>();
  co_return Failure{fmt::format("systemctl start {0} failed with status {1}; see systemctl status {0}", unit_, *code)};
}

Task<void> SystemdUnit::stop() {
  // It ends when the unit has; the unit's TimeoutStopSec says when that is by force.
  const std::vector<std::string> words = {"stop"};
  co_await ask(words);
}

Task<bool> SystemdUnit::running() {
  const std::vector<std::string> words = {"is-active", "--quiet"};
  const Result<int, std::string> code = co_await ask(words);
  co_return code.ok() && *code == 0;
}

}  // namespace terrace::node
