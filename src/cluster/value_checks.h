// Validates the operator's values against the stacks' variables before anything is planned. Each error is reported
// once, at its line in cluster.tfvars. `plan`, `apply`, `up`, `down`, `doctor` and `validate` use it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "config/variables.h"
#include "diag/diagnostic.h"
#include "stacks/stacks.h"

namespace terrace::cluster {

// Checks the types and validation rules of the variables that the stacks `names` declare. The arguments are those of
// read_values(). `sources` keeps the files alive that the diagnostics point into.
Diagnostics check_values(FileSystem& files, const stacks::StackGraph& stacks, const std::vector<std::string>& names,
                         const std::map<std::string, std::string>& environment,
                         const std::vector<config::VariableOption>& options, std::vector<SourceFilePtr>& sources);

// Some rules spare a cluster that already runs with a value. Such a rule is a condition that asks AWS, and a `check`
// block with the same message that only warns. For a check without AWS, turns these warnings into errors.
Diagnostics as_if_not_applied(const config::Configuration& configuration, Diagnostics diagnostics);

}  // namespace terrace::cluster
