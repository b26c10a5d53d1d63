// A change of the swarm's leader during an update can leave two tasks in one slot. If they need the same host port, one
// stays pending, and the update never ends. Docker sorts such a slot out at the next change of the service.
#pragma once

#include <optional>
#include <string>

#include "base/log.h"
#include "node/apps/tasks.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

// Returns a service with such a slot, and with a new label in its spec. `now` is wall time.
std::optional<nlohmann::json> nudged_service(const DockerView& docker, Duration now);

Task<Status<std::string>> repair_stalled_slots(DockerEngine& engine, const DockerView& docker, Duration now, Log& log);

}  // namespace terrace::node
