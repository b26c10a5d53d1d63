#include <map>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "node/runtime/supervisor.h"

namespace terrace::node {

namespace {
constexpr Duration kUnitQueryTimeout = std::chrono::seconds(20);
}  // namespace

UnitState parse_unit_state(const std::string& text) {
  std::map<std::string, std::string> values;
  for (const std::string& line : split(text, '\n')) {
    const size_t equals = line.find('=');
    if (equals != std::string::npos) values[line.substr(0, equals)] = line.substr(equals + 1);
  }
  UnitState state;
  state.active = values["ActiveState"];
  // Such as "Sat 2026-12-26 23:31:01.123456 UTC".
  const std::vector<std::string> time = split(values["InactiveExitTimestamp"], ' ');
  if (time.size() == 4) state.started = aws::parse_timestamp(time[1] + "T" + time[2] + "Z");
  if (values["ExecMainPID"] != "0") state.main_pid = values["ExecMainPID"];
  // The code is si_code of waitid(2): 1 for an exit, 2 or 3 for a signal.
  const std::string& code = values["ExecMainCode"];
  if (!code.empty() && code != "0") state.exit = (code == "1" ? "exit status " : "signal ") + values["ExecMainStatus"];
  return state;
}

std::string exit_reason(const std::string& log) {
  std::vector<std::string> last;
  for (const std::string& line : split(log, '\n')) {
    // etcd logs JSON, with a time and a stack trace that say little here.
    const nlohmann::json entry = checked_json(line);
    std::string text = text_at(entry, "msg");
    if (const std::string error = text_at(entry, "error"); !error.empty()) text += ": " + error;
    if (text.empty()) text = trim(line);
    const std::string level = text_at(entry, "level");
    if (level == "fatal" || level == "panic" || line.starts_with("panic: ")) return text;
    if (!text.empty()) last.push_back(std::move(text));
    if (last.size() > 3) last.erase(last.begin());
  }
  return joined(last, " ");
}

Task<Result<UnitState>> SystemdUnit::state() {
  std::vector<std::string> show = {
      "systemctl", "show", "--timestamp=us+utc",
      "--property=ActiveState,InactiveExitTimestamp,ExecMainPID,ExecMainCode,ExecMainStatus", unit_};
  const Result<std::string> text = co_await output_of_program(loop_, std::move(show), kUnitQueryTimeout);
  if (!text.ok()) co_return Failure{text.error()};
  co_return parse_unit_state(*text);
}

Task<std::string> SystemdUnit::last_exit() {
  const Result<UnitState> found = co_await state();
  if (!found.ok() || found->exit.empty() || found->main_pid.empty()) co_return std::string();
  std::vector<std::string> journal = {"journalctl",   "--boot",     "--quiet",
                                      "--output=cat", "--lines=60", "_PID=" + found->main_pid};
  const Result<std::string> lines = co_await output_of_program(loop_, std::move(journal), kUnitQueryTimeout);
  const std::string last = exit_reason(lines.ok() ? *lines : "");
  co_return last.empty() ? found->exit : found->exit + ": " + last;
}

Task<Result<int>> SystemdUnit::ask(std::vector<std::string> words) {
  words.insert(words.begin(), "systemctl");
  words.push_back(unit_);
  ChildProcess asked(loop_, std::move(words));
  const Status<> started = asked.launch();
  if (!started.ok()) co_return Failure{started.error()};
  co_return co_await asked.ended();
}

Task<Status<>> SystemdUnit::start() {
  const std::vector<std::string> start = {"start"};
  Result<int> code = co_await ask(start);
  if (code.ok() && *code != 0) {
    // A unit that was started too often is not started again before that is forgiven.
    const std::vector<std::string> forgive = {"reset-failed"};
    const Result<int> forgiven = co_await ask(forgive);
    if (forgiven.ok() && *forgiven == 0) code = co_await ask(start);
  }
  if (!code.ok()) co_return Failure{code.error()};
  if (*code == 0) co_return Status<>();
  co_return Failure{fmt::format("systemctl start {0} failed with status {1}; see systemctl status {0}", unit_, *code)};
}

Task<void> SystemdUnit::stop() {
  // It ends when the unit has; the unit's TimeoutStopSec says when that is by force.
  const std::vector<std::string> words = {"stop"};
  co_await ask(words);
}

Task<bool> SystemdUnit::running() {
  const std::vector<std::string> words = {"is-active", "--quiet"};
  const Result<int> code = co_await ask(words);
  co_return code.ok() && *code == 0;
}

}  // namespace terrace::node
