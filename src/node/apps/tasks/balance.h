// Rebalancing: Docker never moves running tasks, so a node that joins later stays empty, and a start-first update can
// put all replicas on one node. A move adds one replica, which Docker places on a node with the fewest. It then removes
// one, which Docker takes from the node with the most. The other tasks keep running. These are pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/apps/tasks/volumes.h"

namespace terrace::node {

struct Imbalance {
  const Service* service = nullptr;
  std::string node;             // the id of a node that could run a task, and has none
  bool is_on_one_node = false;  // losing that one would stop the service
};

// Returns an entry for each crowded service and empty node. It skips services with local volumes.
std::vector<Imbalance> imbalances(const DockerView& docker, const VolumePolicy& policy = {});

// Return the spec that begins a move, and the one that ends it once that is due. `now` is wall time.
nlohmann::json begin_move(const Service& service);
std::optional<nlohmann::json> end_move(const Service& service, const std::vector<SwarmTask>& tasks, Duration now);

}  // namespace terrace::node
