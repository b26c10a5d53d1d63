// Requests logs from the swarm leader.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "cli/commands/apps/apps_access.h"
#include "cli/run/signals.h"
#include "node/apps/logs.h"

namespace terrace::cli {

inline constexpr int kMaxLogLines = 10000;

class LogReader {
 public:
  LogReader(AppsAccess& access, node::LogRequest request, const Signals& signals)
      : context_(access.context()), access_(access), request_(std::move(request)), signals_(signals) {}

  // Returns the lines that no earlier call has returned. Returns nullopt after Ctrl-C, or after printing an error.
  std::optional<node::LogResponse> next();

 private:
  std::optional<node::LogResponse> request_lines();
  void continue_after(const std::string& newest);

  Context& context_;
  AppsAccess& access_;
  node::LogRequest request_;
  const Signals& signals_;
  std::set<std::tuple<std::string, std::string, std::string>> returned_;  // recent lines: time, task, text
};

}  // namespace terrace::cli
