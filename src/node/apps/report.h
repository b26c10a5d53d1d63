// How the applications are, as the keeper publishes it and `terrace apps` shows it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/apps/documents.h"
#include "node/apps/tasks.h"

namespace terrace::node {

struct AppReport {
  std::string name;
  std::string version;  // given to Docker last
  std::string state;    // "running", "deploying", "failed", "rolled back", "degraded", "removing"
  std::string request;  // that this answers
  std::string who;
  int64_t since = 0;      // seconds since 1970
  Scales scales;          // in place of the Compose file's
  std::string failed;     // the version that did not run
  std::string why;        // it did not
  bool is_ended = false;  // nothing more comes of the request
  std::vector<ServiceView> services;

  uint64_t running() const;
  uint64_t wanted() const;
};

struct AppsReport {
  std::string time;  // RFC 3339
  std::vector<AppReport> applications;
  std::vector<std::string> problems;        // sentences: what is away, what can't be read
  std::vector<std::string> instances = {};  // on which tasks run
};

// The entry of AppsReport::problems for a node that the swarm cannot reach. Readers compare it, also with what older
// agents wrote, so its wording is part of the report's format.
std::string node_down_text(const std::string& instance, bool is_manager);

AppReport report_of(const std::string& name, const WantedApp& wanted, const AppRecord& record,
                    std::vector<ServiceView> services);

std::string to_text(const AppsReport& report);
Result<AppsReport, std::string> parse_apps_report(const std::string& text);

}  // namespace terrace::node
