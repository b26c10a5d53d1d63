// Runs an operation of src/cluster for a command. Its steps, questions, interrupts and errors are the same for all.
#pragma once

#include <functional>
#include "cli/run/cluster/cluster_access.h"
#include "cluster/reporter.h"

namespace terrace::cli {

using Operation = std::function<Status<>(const cluster::Cluster&, cluster::Reporter&)>;

// AWS must be open. With `json`, standard output has only the events' lines of JSON. Returns the exit code.
int run_operation(Context& context, ClusterAccess& access, bool json, const Operation& operation);

// Asks as an operation does. Fails with kRefused unless the operator agrees.
Status<> confirm(Context& context, const cluster::Question& question);

}  // namespace terrace::cli
