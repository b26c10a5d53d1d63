// The status of an application's services, derived from Docker's lists of services and tasks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "docker/docker_view.h"
#include "records/apps_report.h"

namespace terrace::node {

// Returns the services of each application, sorted by name. `now` is wall time.
std::map<std::string, std::vector<ServiceView>> applications_in(const DockerView& docker, Duration now);

// Returns the sorted instances with tasks that are running and are not being stopped.
std::vector<std::string> instances_with_tasks(const DockerView& docker);

// Returns the schedulable instances on which each global service that runs anywhere has started, if it is allowed
// there. Returns nullopt if no global service runs.
std::optional<std::set<std::string>> prepared_instances(const DockerView& docker);

}  // namespace terrace::node
