// What only the node that runs a task can see. Each worker and admiral node writes it to etcd for the swarm leader.
#pragma once

#include <map>
#include <set>
#include <string>

#include <nlohmann/json_fwd.hpp>

namespace terrace::node {

inline constexpr const char* kWorkerReports = "terrace/workers/";  // followed by the instance
inline constexpr size_t kMaxReportedVolumes = 100;
inline constexpr size_t kMaxReportedExits = 50;

struct WorkerReport {
  std::map<std::string, std::string> exits;      // exit_cause() of its last exited tasks, by their ids
  std::set<std::string> unserved;                // the hosts for which its proxy has no server
  std::map<std::string, uint64_t> volumes = {};  // their sizes in bytes, rounded, by name
  bool operator==(const WorkerReport&) const = default;
};
using WorkerReports = std::map<std::string, WorkerReport>;  // by instance

std::string to_text(const WorkerReport& report);
// Never fails. Any node can write the key, so each cause is cut to one short line.
WorkerReport parse_worker_report(const std::string& text);

// Reads Docker's response to GET /system/df. Sizes keep two digits, so that a growing volume rarely changes a report.
std::map<std::string, uint64_t> volume_sizes(const nlohmann::json& usage);

// Returns why an inspected container has exited, or an empty string if Docker knows only its exit code.
std::string exit_cause(const nlohmann::json& container);

}  // namespace terrace::node
