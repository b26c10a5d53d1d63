// Starts child processes. To run a command to its end and read its output, use base/processes.h.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "base/descriptor.h"
#include "base/result.h"

namespace terrace {

struct ExitStatus {
  int code = 0;            // 0 if a signal ended the process
  int signal = 0;          // 0 if the process exited
  bool timed_out = false;  // the process was stopped because Command::timeout expired

  bool success() const { return code == 0 && signal == 0 && !timed_out; }
  // Returns the exit code, or 128 plus the signal's number, as a shell does.
  int shell_code() const { return signal != 0 ? 128 + signal : code; }
  // Returns "exit status 3", "signal: Killed" or "timed out".
  std::string text() const;
};

struct SpawnOptions {
  static constexpr int kInherit = -1;
  static constexpr int kDevNull = -2;

  std::vector<std::string> arguments;  // the first is the program; a name without a slash is searched on PATH
  std::string executable;              // runs instead of the first argument, if set
  std::string directory;               // empty for the current directory
  bool shell_fallback = false;         // /bin/sh runs an executable file that has no "#!" line
  bool inherit_environment = true;
  std::map<std::string, std::optional<std::string>> environment;  // overrides; nullopt removes a variable
  // Each standard stream is a descriptor, kInherit or kDevNull. The caller still owns the descriptors.
  int input = kInherit;
  int output = kInherit;
  int errors = kInherit;
  int parent_death_signal = 0;       // sent to the child when this process ends; 0 for none
  bool own_process_group = false;    // keeps the terminal's Ctrl-C from the child
  std::vector<int> default_signals;  // signals that this process ignores and the child must not; SIGPIPE always is one
};

// Owns a child process. The destructor kills and reaps a child that still runs.
class Subprocess {
 public:
  // Starts the program with no signal blocked. The error is the system's reason, such as "Permission denied".
  static Result<Subprocess, std::string> spawn(const SpawnOptions& options);

  Subprocess(Subprocess&& other) noexcept;
  Subprocess& operator=(Subprocess&&) = delete;
  ~Subprocess();

  pid_t pid() const { return pid_; }
  // Returns a descriptor that becomes readable when the child has ended.
  int exit_fd() const { return exit_fd_.get(); }
  // Sends a signal, unless the child has been reaped.
  void signal(int number);
  // Returns the exit status, or nullopt while the child runs. Does not block.
  std::optional<ExitStatus> poll();
  // Blocks until the child has ended.
  ExitStatus wait();

 private:
  explicit Subprocess(pid_t pid);
  void reap(int flags);

  pid_t pid_;
  Descriptor exit_fd_;
  std::optional<ExitStatus> status_;
};

// A pipe whose ends are closed on exec.
struct Pipe {
  Descriptor reader;
  Descriptor writer;

  // The error is the system's reason.
  static Result<Pipe, std::string> open();
};

}  // namespace terrace
