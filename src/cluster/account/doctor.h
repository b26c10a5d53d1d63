// Finds the problems that would stop a cluster's first apply, without changing anything. `terrace doctor` prints them.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "cluster/finding.h"
#include "cluster/values.h"

namespace terrace::cluster {

// Checks the account and region of `backend`. `stacks` are to be applied, and `created` are those that already exist. A
// quota or account plan that blocks only `optional` stacks is a warning instead of an error. `zones` are those that
// the VPC already uses.
Task<std::vector<Finding>> examine_account(aws::Backend& backend, const Values& values, std::set<std::string> stacks,
                                           std::set<std::string> created, std::set<std::string> optional = {},
                                           std::vector<std::string> zones = {});

}  // namespace terrace::cluster
