// Finds the remaining AWS objects of a cluster, without its states.
#pragma once

#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "cluster/values.h"

namespace terrace::cluster {

// Returns a description of each object, such as "VPC vpc-0123". Objects in a VPC are not listed separately.
Task<Result<std::vector<std::string>, aws::ApiError>> find_leftovers(aws::Backend& backend, std::string cluster);

// Lists what commands have created for the cluster outside of its stacks, each with the command that deletes it.
// Returns an empty string if there is nothing. With `keeps_backups`, it says to keep their keys.
Task<Result<std::string, aws::ApiError>> remaining_text(aws::Backend& backend, const Values& values,
                                                        bool keeps_backups);

}  // namespace terrace::cluster
