// Groups the tasks of a service by slot. A slot is one replica, or one node of a global service. It holds several
// tasks: ended ones from Docker's history, and during a start-first update an old and a new one that both should run.
#pragma once

#include <vector>

#include "docker/docker_view.h"

namespace terrace::node {

using TaskList = std::vector<const SwarmTask*>;

struct Slot {
  // The newest task that runs, or else the newest that should run, or else the newest.
  const SwarmTask* task = nullptr;
  TaskList newer;  // attempts to replace that task
  TaskList all;
};

TaskList newest_first(const TaskList& tasks);
std::vector<Slot> slots_of(const TaskList& tasks, bool is_global);

// Returns whether the service's update is paused, only because Docker has itself stopped a new task, or one is done.
bool is_interrupted(const Service& service, const TaskList& tasks);

}  // namespace terrace::node
