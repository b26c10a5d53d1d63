// The subcommands of `state` that have their own files. state_commands.cpp lists all of them.
#pragma once

#include "cli/context.h"

namespace terrace::cli {

int state_mv(Context& context, const Arguments& arguments);
int state_replace_provider(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
