// Why a version was not deployed.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "compose/source.h"

namespace terrace::node {

struct DeploymentError {
  std::string why;
  bool is_retryable = false;  // an AWS service or the swarm leader did not respond, or a node is missing
  std::set<std::string> missing_volumes = {};  // as in AppRecord
  bool is_unplaced = false;                    // so Docker has seen nothing of it
};

inline DeploymentError retryable(std::string why) {
  return {std::move(why), true};
}

inline DeploymentError permanent(const AppProblem& problem) {
  return {problem.summary + ". " + problem.detail, false};
}

}  // namespace terrace::node
