// terrace import STACK...|all: rebuilds lost states from the objects that exist in AWS.
#pragma once

#include "cli/context.h"
#include "cli/run/run_flags.h"

namespace terrace::cli {

// Imports the objects that the stacks' plans would create and that AWS already has. Writes only states. Returns the
// exit code.
int import_stacks(Context& context, const RunFlags& flags, const Arguments& names);

}  // namespace terrace::cli
