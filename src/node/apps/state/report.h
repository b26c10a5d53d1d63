// The status of the applications, which the swarm leader publishes and `terrace apps` prints.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/apps/documents.h"
#include "node/apps/runs/runs.h"
#include "node/apps/tasks/tasks.h"
#include "node/repair/repair_record.h"

namespace terrace::node {

// The codes of ServiceView::warnings. A reader must accept codes that it does not know.
namespace warning_code {
inline constexpr const char* kCrashLoop = "crash_loop";
inline constexpr const char* kIsolated = "isolated";     // a task's node has left Docker's gossip
inline constexpr const char* kNoServers = "no_servers";  // a proxy does not find the running tasks
inline constexpr const char* kOneNode = "one_node";      // has all replicas
}  // namespace warning_code

struct AppReport {
  std::string name;
  std::string version;  // last submitted to Docker
  std::string state;    // "running", "deploying", "failed", "rolled back", "degraded", "removing"
  std::string request;  // id of the request that this status belongs to
  std::string who;
  int64_t since = 0;      // seconds since 1970
  Scales scales;          // overrides of the Compose file
  std::string failed;     // the version that failed
  std::string why;        // the reason of that failure
  bool is_ended = false;  // the request has reached a final state
  std::vector<ServiceView> services;
  std::optional<std::vector<Run>> runs = {};    // the oldest first; nullopt in the reports of older agents
  std::string failed_task = {};                 // whose output may explain `why`
  std::set<std::string> rejected_secrets = {};  // whose latest values failed, so that the tasks have earlier ones

  uint64_t running() const;
  uint64_t desired() const;
  std::set<std::string> hosts() const;
  bool is_degraded() const;  // it has failed, or lacks tasks outside of a deploy
  bool has_warnings() const;
  // Returns whether a deploy is still going on after all of its time limits. `now` is in seconds since 1970.
  bool is_overdue(int64_t now) const;
};

struct AppsReport {
  std::string time;  // RFC 3339
  std::vector<AppReport> applications;
  std::vector<std::string> problems;                   // whole sentences about unreachable nodes and invalid input
  std::vector<std::string> instances = {};             // that run tasks
  std::optional<NodeVolumes> volumes = {};             // nullopt in the reports of older agents
  std::optional<std::string> domain = {};              // of public HTTPS; empty while that is off, nullopt as above
  std::optional<std::set<std::string>> prepared = {};  // see prepared_instances()
};

// Returns the entry of AppsReport::problems for an unreachable node. Released agents report such a node by this text
// alone, so the wording is part of the report's format.
std::string node_down_text(const std::string& instance, bool is_manager);

AppReport report_of(const std::string& name, const DesiredApp& desired, const AppRecord& record,
                    std::vector<ServiceView> services);

// Adds a warning to each service that has crashed again and again since its deploy ended. `now` is wall time.
void warn_of_crash_loops(AppsReport& report, Duration now);

// Returns an application's active runs, and the last ones of each of its services.
std::vector<Run> recent_runs(const RunBook& book, const std::string& app);

std::string to_text(const AppsReport& report);
Result<AppsReport, std::string> parse_apps_report(const std::string& text);

}  // namespace terrace::node
