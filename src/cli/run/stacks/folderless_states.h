// States whose stack has no folder any more. Their objects still exist in AWS, and no plan shows them.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/run_flags.h"
#include "cluster/health/health_facts.h"

namespace terrace::cli {

// Finds the states with objects that no stack uses, under stacks/ and in the bucket of the states. What cannot be read
// is a warning.
Checked<std::vector<cluster::FolderlessState>> find_folderless_states(Context& context, ClusterAccess& access);

// Prints a warning for each such state. If the run destroys one of the stacks `selected` that the state depends on,
// prints an error and returns false, because AWS would refuse to delete what its objects use.
bool name_folderless_states(Context& context, ClusterAccess& access, const RunFlags& flags,
                            const std::vector<std::string>& selected);

// Runs `destroy` and returns its exit code. Each of `names` that is such a state appears to it as a stack without
// resources. No configuration is written, so a cancelled run leaves nothing that a later `up` would act on.
int with_folderless_stacks(Context& context, const Arguments& names, const std::function<int(Context&)>& destroy);

}  // namespace terrace::cli
