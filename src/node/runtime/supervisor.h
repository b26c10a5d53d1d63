// A program that is kept for this node: started, stopped, asked whether it runs. etcd is one; the node's program makes
// a child of its own for it, or lets systemd.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/subprocess.h"
#include "base/task.h"

namespace terrace::node {

class Supervisor {
 public:
  virtual ~Supervisor() = default;
  virtual Task<Status<>> start() = 0;
  // It has ended when this returns, if need be by force.
  virtual Task<void> stop() = 0;
  virtual Task<bool> running() = 0;
  // Describes how the program ended, after running() has returned false.
  virtual Task<std::string> last_exit() = 0;
};

// A child of this process: it shares standard error and ends with it. Of the environment it gets PATH alone.
class ChildProcess final : public Supervisor {
 public:
  // `arguments` begin with the program, which is looked up on PATH.
  // `output` is a descriptor for its standard output, which the caller owns.
  ChildProcess(Loop& loop, std::vector<std::string> arguments, int output = SpawnOptions::kInherit);
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  Task<Status<>> start() override { co_return launch(); }
  Task<void> stop() override;
  Task<bool> running() override { co_return is_alive(); }
  Task<std::string> last_exit() override;
  // What start() and running() do, for who does not wait: it is done at once.
  Status<> launch();
  bool is_alive();
  // Waits until it ends by itself: its exit status, or 128 and the signal's number.
  Task<int> ended();
  // The same, and nothing else of this process goes on meanwhile: for programs that are done at once.
  int wait();

 private:
  Loop& loop_;
  std::vector<std::string> arguments_;
  int output_;
  std::optional<Subprocess> child_;
};

// Runs a program to its end: its exit status, or 128 and the signal's number. One that takes longer than `limit` is
// ended. The error says that it could not be started, or that it was ended.
Task<Result<int>> run_to_end(Loop& loop, std::vector<std::string> arguments, Duration limit,
                             int output = SpawnOptions::kInherit);
// Like run_to_end(), but returns the standard output, and also fails unless the program succeeds.
Task<Result<std::string>> output_of_program(Loop& loop, std::vector<std::string> arguments, Duration limit);

// When a process began, out of its /proc/PID/stat: field 22 of proc(5), in clock ticks since boot. Empty where it has
// none.
std::string start_in(const std::string& stat);

struct UnitState {
  std::string active;               // "active", "inactive", "activating", "failed" and so on
  std::optional<Duration> started;  // wall time of its last start
  std::string main_pid;             // of its last main process; empty if there was none
  std::string exit;                 // how that ended: "exit status 1" or "signal 9"; empty if it has not
};
// Parses the output of `systemctl show --timestamp=us+utc`.
UnitState parse_unit_state(const std::string& text);
// Picks from the end of a program's log why it exited: its fatal message, or else its last three lines.
std::string exit_reason(const std::string& log);

// A unit of systemd's, asked by `systemctl`, which is looked up on PATH. It outlives this process.
class SystemdUnit final : public Supervisor {
 public:
  // `unit` is its whole name, as in "terrace-etcd.service".
  SystemdUnit(Loop& loop, std::string unit) : loop_(loop), unit_(std::move(unit)) {}

  Task<Status<>> start() override;
  Task<void> stop() override;
  // A unit that waits to be restarted does not run; start() then starts it at once.
  Task<bool> running() override;
  // The exit status of its main process, and that process's last lines in the journal.
  Task<std::string> last_exit() override;
  Task<Result<UnitState>> state();

 private:
  // The exit status of `systemctl VERB ... UNIT`, or why it cannot be run. What it has to say goes to standard error.
  Task<Result<int>> ask(std::vector<std::string> words);

  Loop& loop_;
  std::string unit_;
};

}  // namespace terrace::node
