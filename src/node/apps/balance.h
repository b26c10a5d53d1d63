// Rebalancing: Docker never moves running tasks, so a node that joins later stays empty. A pure function of Docker's
// state chooses the service to reschedule.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "node/apps/volumes.h"

namespace terrace::node {

struct BalanceStep {
  std::string service;  // id
  std::string name;
  std::string node;     // id of the empty node
  std::string path;     // of the update request in Docker's API
  nlohmann::json spec;  // body of that request
};

// Returns the next service to reschedule, if any. `is_settled` returns whether a node has been schedulable for long
// enough. `was_tried` returns whether the service was already rescheduled for that node. A service with
// local volumes is never chosen.
std::optional<BalanceStep> next_balance_step(
    const DockerView& docker, const std::function<bool(const std::string& node)>& is_settled,
    const std::function<bool(const std::string& service, const std::string& node)>& was_tried,
    const VolumePolicy& policy = {});

}  // namespace terrace::node
