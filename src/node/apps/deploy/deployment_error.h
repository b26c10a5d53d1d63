// Why a version was not deployed.
#pragma once

#include <string>

namespace terrace::node {

struct DeploymentError {
  std::string why;
  bool is_retryable = false;  // an AWS service or the swarm leader did not respond
};

}  // namespace terrace::node
