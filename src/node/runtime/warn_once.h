// What goes wrong again and again is logged once: when it begins, and when it changes.
#pragma once

#include <map>
#include <string>

#include "base/log.h"
#include "base/result.h"

namespace terrace::node {

class WarnOnce {
 public:
  explicit WarnOnce(Log& log) : log_(log) {}

  void check(const std::string& what, const Status<std::string>& status) {
    const std::string say = status.ok() ? "" : what + ": " + status.error();
    std::string& said = said_[what];
    if (!say.empty() && say != said) log_.write(LogLevel::kWarn, say);
    said = say;
  }

 private:
  Log& log_;
  std::map<std::string, std::string> said_;  // the last complaint of each kind
};

}  // namespace terrace::node
