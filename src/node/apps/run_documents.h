// The stored forms of runs: the book, the requests of `terrace apps run`, and the entries of the status.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "base/result.h"
#include "node/apps/runs/runs.h"

namespace terrace::node {

inline constexpr const char* kRunBookObject = "etcd/apps/runs.json";
inline constexpr const char* kRunRequests = "etcd/apps/runs/";  // NAME/ID.json

inline std::string run_request_key(const Run& run) {
  return kRunRequests + run.app + "/" + run.id + ".json";
}

std::string to_string(RunKind kind);    // "migration"
std::string to_string(RunState state);  // "succeeded"

// Returns what the status shows of a run. That excludes its command, which may hold a password.
nlohmann::json run_summary(const Run& run);
Run run_in(const nlohmann::json& document);

std::string to_text(const RunBook& book);
Result<RunBook, std::string> parse_run_book(const std::string& text);

std::string run_request_text(const Run& run);
// The application and the id come from the key, which a policy can restrict.
Result<Run, std::string> parse_run_request(const std::string& key, const std::string& text);

}  // namespace terrace::node
