// Derives the status of an application (records/apps_report.h) from its records and its services.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records/apps_report.h"

namespace terrace::node {

AppReport report_of(const std::string& name, const DesiredApp& desired, const AppRecord& record,
                    std::vector<ServiceView> services);

// Adds a warning to each service that has crashed again and again since its deploy ended. `now` is wall time.
void warn_of_crash_loops(AppsReport& report, Duration now);

// Returns an application's active runs, and the last ones of each of its services.
std::vector<Run> recent_runs(const RunBook& book, const std::string& app);

}  // namespace terrace::node
