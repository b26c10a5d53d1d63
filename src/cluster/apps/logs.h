// Reads an application's logs: from its log group if it is listed, and else through the swarm leader.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include "app/log_selection.h"
#include "cluster/apps/apps.h"
#include "cluster/apps/leader_answer.h"
#include "cluster/apps/log_group_reader.h"

namespace terrace::cluster {

inline constexpr int kMaxLogLines = app::kMaxLogLines;
inline constexpr Duration kTaskOutputAge = std::chrono::hours(1);

// Where the lines of an application's services are.
struct LogSources {
  std::string group;                  // empty if the application is not listed
  std::set<std::string> own_logging;  // these services write nothing to the group

  bool is_in_group(const std::string& service) const { return !group.empty() && !own_logging.contains(service); }
};
Result<LogSources> find_log_sources(Apps& apps, const std::string& app, const std::string& version);

class LogReader {
 public:
  LogReader(Apps& apps, LogRequest request) : apps_(apps), request_(std::move(request)) {}

  // Reads this log group instead of asking the swarm leader, unless the credentials may not read it.
  void use_group(const std::string& group, LogGroupReader::Services services);
  // For the response of the swarm leader.
  void set_timeout(Duration timeout) { asking_.timeout = timeout; }
  const std::string& service() const { return request_.service; }
  bool uses_group() const { return group_.has_value(); }
  bool has_filled_group_tail() const { return group_ && group_->has_filled_tail(); }

  // Returns the lines that no earlier call has returned.
  Result<LogResponse> next() { return read(false); }
  // The same for a task that has ended at that Unix time. Waits for its last lines.
  Result<LogResponse> last(int64_t ended);

 private:
  Result<LogResponse> read(bool is_last);
  Result<LogResponse> read_from_leader();
  void continue_after(const std::string& newest);

  Apps& apps_;
  LogRequest request_;
  Asking asking_{"the logs"};
  std::optional<LogGroupReader> group_;
  bool has_read_group_ = false;
  bool has_read_leader_ = false;
  std::set<std::tuple<std::string, std::string, std::string>> returned_;  // recent lines: time, task, text
  std::map<std::string, std::string> floors_;  // by app::stream_of(): earlier lines were left out by the first read
};

// Returns a reader of the output of a run, which begins with its last `lines` lines.
LogReader run_output(Apps& apps, const LogSources& sources, const Run& run, uint64_t lines);
// The same for a task that has exited lately. `task` is a name as in ServiceView::failed_task, or a service.
LogReader task_output(Apps& apps, const LogSources& sources, const std::string& app, const std::string& task,
                      uint64_t lines);

// The numbers of lines around each match.
struct LogContext {
  int before = 0;
  int after = 0;
};

struct LogOptions {
  int tail = 100;     // may be 0
  std::string since;  // these three as in LogRequest
  std::string until;
  std::string pattern;
  std::optional<LogContext> context;
  bool requests = false;
  bool shows_times = false;
  bool follows = false;
  bool from_nodes = false;
};

// Reports each line. `name` is a service, the ID of a run, or empty. With `follows`, it ends only after an interrupt.
Status<> show_logs(Apps& apps, const std::string& app, const std::string& name, const LogOptions& options);

}  // namespace terrace::cluster
