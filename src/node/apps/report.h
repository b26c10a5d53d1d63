// The status of the applications, which the swarm leader publishes and `terrace apps` prints.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/apps/documents.h"
#include "node/apps/runs.h"
#include "node/apps/tasks.h"
#include "node/repair/repair_record.h"

namespace terrace::node {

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
  std::optional<std::vector<Run>> runs = {};  // the oldest first; nullopt in the reports of older agents
  std::string failed_task = {};               // whose output may explain `why`

  uint64_t running() const;
  uint64_t desired() const;
  std::set<std::string> hosts() const;
  bool is_degraded() const;  // it has failed, or lacks tasks outside of a deploy
};

struct AppsReport {
  std::string time;  // RFC 3339
  std::vector<AppReport> applications;
  std::vector<std::string> problems;        // whole sentences about unreachable nodes and invalid input
  std::vector<std::string> instances = {};  // that run tasks
  std::optional<NodeVolumes> volumes = {};  // nullopt in the reports of older agents
  std::optional<std::string> domain = {};   // of public HTTPS; empty while that is off, nullopt as above
};

// Returns the entry of AppsReport::problems for an unreachable node. Released agents report such a node by this text
// alone, so the wording is part of the report's format.
std::string node_down_text(const std::string& instance, bool is_manager);

AppReport report_of(const std::string& name, const DesiredApp& desired, const AppRecord& record,
                    std::vector<ServiceView> services);

// Returns an application's active runs, and the last ones of each of its services.
std::vector<Run> recent_runs(const RunBook& book, const std::string& app);

std::string to_text(const AppsReport& report);
Result<AppsReport, std::string> parse_apps_report(const std::string& text);

}  // namespace terrace::node
