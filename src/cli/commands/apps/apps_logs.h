// Reads an application's logs: from its log group if it is listed, and else through the swarm leader.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "cli/commands/apps/apps_access.h"
#include "cli/commands/apps/log_group_reader.h"
#include "cli/run/signals.h"
#include "node/apps/logs.h"

namespace terrace::cli {

inline constexpr int kMaxLogLines = 10000;

// Where the lines of an application's services are.
struct LogSources {
  std::string group;                  // empty if the application is not listed
  std::set<std::string> own_logging;  // these services write nothing to the group

  bool is_in_group(const std::string& service) const { return !group.empty() && !own_logging.contains(service); }
};
// Prints the error and returns false if AWS fails.
bool find_log_sources(AppsAccess& access, const std::string& app, const std::string& version, LogSources* sources);

class LogReader {
 public:
  LogReader(AppsAccess& access, LogRequest request, const Signals& signals)
      : context_(access.context()), access_(access), request_(std::move(request)), signals_(signals) {}

  // Reads this log group instead of asking the swarm leader, unless the credentials may not read it.
  void use_group(const std::string& group, LogGroupReader::Services services);
  bool uses_group() const { return group_.has_value(); }

  // Returns the lines that no earlier call has returned. Returns nullopt after Ctrl-C, or after printing an error.
  std::optional<LogResponse> next() { return read(false); }
  // The same for a task that has ended at that Unix time. Waits for its last lines.
  std::optional<LogResponse> last(int64_t ended);

 private:
  std::optional<LogResponse> read(bool is_last);
  std::optional<LogResponse> read_from_leader();
  std::optional<LogResponse> request_lines();
  void continue_after(const std::string& newest);

  Context& context_;
  AppsAccess& access_;
  LogRequest request_;
  const Signals& signals_;
  std::optional<LogGroupReader> group_;
  bool has_read_group_ = false;
  std::set<std::tuple<std::string, std::string, std::string>> returned_;  // recent lines: time, task, text
};

// Returns a reader of the output of a run, which begins with its last `lines` lines.
LogReader run_output(AppsAccess& access, const LogSources& sources, const Run& run, uint64_t lines,
                     const Signals& signals);

// The same for a task that has exited lately. `task` is a name as in ServiceView::failed_task.
LogReader task_output(AppsAccess& access, const LogSources& sources, const std::string& app, const std::string& task,
                      uint64_t lines, const Signals& signals);

}  // namespace terrace::cli
