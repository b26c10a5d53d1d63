// What AWS still has of a cluster, found without its states.
#pragma once

#include <string>
#include <vector>

#include "aws/provider/backend.h"

namespace terrace::cluster {

// Returns a description of each object: "VPC vpc-0123". Whatever lives in a VPC is gone when the VPC is.
Task<Result<std::vector<std::string>, aws::ApiError>> find_leftovers(aws::Backend& backend, std::string cluster);

}  // namespace terrace::cluster
