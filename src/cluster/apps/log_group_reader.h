// Reads the lines of a listed application from its log group. FilterLogEvents returns only the oldest events of a span
// of time, so the newest lines are found by reading spans backwards from now.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "app/log_selection.h"
#include "aws/client.h"

namespace terrace::cluster {

class LogGroupReader {
 public:
  // Calls FilterLogEvents on the group, with these further parameters.
  using Filter = std::function<aws::ApiResult(nlohmann::json)>;
  // The numbers of tasks by service. An empty name stands for all services and runs.
  using Services = std::map<std::string, uint64_t>;

  // Of each of `services`, the first read takes the newest `request.tail` lines times its number of tasks.
  LogGroupReader(Filter filter, LogRequest request, Services services);

  // The first call returns the newest lines, and later calls those that have arrived since. `now` is AWS's time. Lines
  // that arrive very late are looked for once a minute, and if `is_last`.
  Result<std::vector<LogLine>, aws::ApiError> next(Duration now, bool is_last);
  // Returns whether the first call may have left out earlier lines.
  bool has_filled_tail() const { return has_filled_tail_; }

 private:
  // Times are milliseconds since 1970.
  struct Event {
    std::string id;
    int64_t time;
    std::string stream;
    std::string text;
  };
  using Events = Result<std::vector<Event>, aws::ApiError>;

  std::string prefix_of(const std::string& service) const;
  Events read(const std::string& prefix, int64_t start, int64_t end, size_t limit) const;
  Events read_newest(const std::string& prefix, size_t count, int64_t now);
  Events read_tail(int64_t now);
  Events read_new(int64_t now, bool is_last);
  bool is_before_tail(const Event& event) const;

  Filter filter_;
  LogRequest request_;
  Services services_;
  int64_t since_;
  int64_t polled_ = 0;                        // when the last read began
  int64_t swept_ = 0;                         // when the last read for very late lines began
  std::map<std::string, int64_t> seen_;       // the times of recent events, by id
  std::map<std::string, int64_t> read_from_;  // how far back the first read went, by prefix
  bool has_filled_tail_ = false;
};

}  // namespace terrace::cluster
