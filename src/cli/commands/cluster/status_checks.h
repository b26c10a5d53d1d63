// The checks of `status` that look beyond the plans of single stacks.
#pragma once

#include "cli/context.h"
#include "cli/run/cluster/cluster_access.h"
#include "cluster/health/health_facts.h"

namespace terrace::cli {

// Adds to `facts` the errors of `refusal`, the states without a folder, and what was added by hand to the objects of
// `facts.stacks`. Returns false after Ctrl-C.
bool add_directory_facts(Context& context, ClusterAccess& access, const Diagnostics& refusal,
                         cluster::HealthFacts& facts);

// Returns the status of a stack for people, with these facts: "up to date; 1 addition by hand".
std::string stack_sentence(const cluster::HealthFacts& facts, const cluster::StackStatus& stack);

}  // namespace terrace::cli
