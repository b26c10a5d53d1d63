// What would stop the first apply of a cluster, found without changing anything. `terrace doctor` shows it.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "cluster/values.h"

namespace terrace::cluster {

struct Finding {
  enum class Level : uint8_t { kOk, kWarning, kError };
  Level level = Level::kOk;
  std::string name;  // "quota"
  std::string text;  // what was found
  std::string fix;   // what to do about it; empty where nothing is to be done
};

// Looks at the account and the region that `backend` leads to. `stacks` are those that are to be made, `created` those
// of them that exist. A quota or the account's plan that stops only `optional` ones is a warning and no error.
Task<std::vector<Finding>> examine_account(aws::Backend& backend, const Values& values, std::set<std::string> stacks,
                                           std::set<std::string> created, std::set<std::string> optional = {});

}  // namespace terrace::cluster
