// Other programs, as an effect: whoever runs commands of a configuration is given a Processes.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/readiness.h"
#include "base/result.h"
#include "base/subprocess.h"
#include "base/task.h"

namespace terrace {

struct Command {
  std::vector<std::string> arguments;                            // the program first; found on PATH
  std::string directory;                                         // empty for this process's own
  std::vector<std::pair<std::string, std::string>> environment;  // beside this process's own
  std::string input = {};                                        // what it can read
  std::string* errors = nullptr;  // where its standard error goes, once it has ended; null: into the output
  // When it expires, the program and its children get SIGTERM, and SIGKILL five seconds later. A program with a timeout
  // has its own process group, so it cannot read the terminal.
  std::optional<Duration> timeout = {};
};

class Processes {
 public:
  virtual ~Processes() = default;
  // Runs a program to its end. `output` is given what it and its children write; the run goes on until all of them have
  // closed it. The error says why the program could not be started.
  virtual Task<Result<ExitStatus, std::string>> execute(Command command,
                                                        std::function<void(std::string_view)> output) = 0;
  // Like execute(), but also fails unless the program succeeds. That error is ExitStatus::text().
  Task<Status<std::string>> run(Command command, std::function<void(std::string_view)> output);
};

class SystemProcesses final : public Processes {
 public:
  explicit SystemProcesses(Readiness& readiness) : readiness_(readiness) {}
  Task<Result<ExitStatus, std::string>> execute(Command command, std::function<void(std::string_view)> output) override;

 private:
  Readiness& readiness_;
};

}  // namespace terrace
