// Finds the remaining AWS objects of a cluster, without its states.
#pragma once

#include <string>
#include <vector>

#include "aws/provider/backend.h"

namespace terrace::cluster {

// Returns a description of each object, such as "VPC vpc-0123". Objects in a VPC are not listed separately.
Task<Result<std::vector<std::string>, aws::ApiError>> find_leftovers(aws::Backend& backend, std::string cluster);

}  // namespace terrace::cluster
