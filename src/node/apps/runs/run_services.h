// The services of runs in Docker.
#pragma once

#include <map>
#include <string>

#include "node/apps/runs/runs.h"
#include "node/apps/tasks/tasks.h"

namespace terrace::node {

// Returns the spec of a run: that of its service, with one task, and without ports, aliases, health check and restarts.
nlohmann::json run_spec(const Run& run, const Service& service);

// Gives the spec of a run that waits for input the mounts of docker/task_input.h, which no application may have.
void add_input_mounts(nlohmann::json& spec);

// Returns a container that makes its node pull the image, and then fails to start.
nlohmann::json pull_container(const std::string& image);

// Returns the task of each run's service, by the service's name.
std::map<std::string, RunTask> run_tasks(const DockerView& docker);

}  // namespace terrace::node
