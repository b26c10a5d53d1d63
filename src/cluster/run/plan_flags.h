// The flags that decide what a plan contains. A saved plan keeps them.
#pragma once

#include <string>
#include <vector>
#include "apply/operation.h"

namespace terrace::cluster {

struct PlanFlags {
  std::vector<config::VariableOption> variables;
  std::vector<std::string> targets;
  std::vector<std::string> excludes;
  bool warns_of_targets = true;
  std::vector<std::string> replaces;
  bool destroy = false;
  bool refresh_only = false;
  bool refresh = true;
  bool minimal_refresh = false;
  bool only = false;
  int64_t plan_time_s = 0;  // what plantimestamp() says, in seconds since 1970; 0 for now

  plan::Mode mode() const {
    return destroy ? plan::Mode::kDestroy : refresh_only ? plan::Mode::kRefreshOnly : plan::Mode::kNormal;
  }
  plan::PlanOptions plan_options() const {
    plan::PlanOptions options;
    options.mode = mode();
    options.refresh = refresh;
    options.targets = targets;
    options.excludes = excludes;
    options.minimal_refresh = minimal_refresh;
    options.warns_of_targets = warns_of_targets;
    options.replaces = replaces;
    return options;
  }
};

}  // namespace terrace::cluster
