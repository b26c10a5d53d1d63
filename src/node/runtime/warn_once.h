// Logs a recurring error once: when it first occurs, and again when it changes or recurs after a success.
#pragma once

#include <map>
#include <string>

#include "base/log.h"
#include "base/result.h"

namespace terrace::node {

class WarnOnce {
 public:
  explicit WarnOnce(Log& log) : log_(log) {}

  // Logs "SUBJECT: ERROR", unless that was the subject's previous error. An empty subject logs the error alone.
  void warn(const std::string& subject, const std::string& error) {
    const auto [last, is_first] = errors_.try_emplace(subject, error);
    if (!is_first && last->second == error) return;
    last->second = error;
    log_.write(LogLevel::kWarn, subject.empty() ? error : subject + ": " + error);
  }
  // Warns about a failure. A success resets the subject. `outcome` is a Status or a Result.
  template <typename Outcome>
  void check(const std::string& subject, const Outcome& outcome) {
    if (outcome.ok()) {
      reset(subject);
    } else {
      warn(subject, Error(outcome.error()).message);
    }
  }
  void reset(const std::string& subject) { errors_.erase(subject); }
  void reset_all() { errors_.clear(); }

 private:
  Log& log_;
  std::map<std::string, std::string> errors_;  // the last error of each subject
};

}  // namespace terrace::node
