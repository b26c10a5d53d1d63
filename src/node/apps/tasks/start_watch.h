// Says how long a deploy watches the new tasks of a service. Docker calls a task without a health check running at
// once.
#pragma once

#include <vector>

#include "node/apps/tasks/slots.h"

namespace terrace::node {

// Returns the wall time from which all running tasks count as started. A service with its own `monitor` needs no more.
Duration watched_until(const Service& service, const std::vector<Slot>& slots);

// Returns ServiceView::awaits.
std::string awaited_by_start(const TaskList& tasks, Duration now);

}  // namespace terrace::node
