// Finds out whether anything in Docker still has a version of an application's secret.
#pragma once

#include <string>

#include "node/apps/tasks/tasks.h"

namespace terrace::node {

// Returns whether a task has it that has not ended, or a service that can start such a task.
bool has_secret_version(const DockerView& docker, const std::string& app, const std::string& version);

}  // namespace terrace::node
