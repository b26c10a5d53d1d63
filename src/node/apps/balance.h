// New nodes get work: Docker never moves running tasks, so a node that joined later stays empty. A pure function of
// what Docker says chooses the service whose tasks are to be placed again.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "node/apps/tasks.h"

namespace terrace::node {

struct BalanceStep {
  std::string service;  // id
  std::string name;
  std::string node;     // that gets work, by its id
  std::string path;     // of Docker's API, to post
  nlohmann::json spec;  // to `path`
};

// `is_settled` tells whether a node has been there for a while, `was_tried` whether placing this service again for this
// node was tried.
std::optional<BalanceStep> next_balance_step(
    const DockerView& docker, const std::function<bool(const std::string& node)>& is_settled,
    const std::function<bool(const std::string& service, const std::string& node)>& was_tried);

}  // namespace terrace::node
