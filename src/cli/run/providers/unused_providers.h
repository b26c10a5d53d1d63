// Removes providers from the lock file after their last use is gone, for `init`.
#pragma once

#include <functional>
#include <string>

#include "apply/operation.h"
#include "cli/context.h"

namespace terrace::cli {

// A provider stays, built in or not, if the configuration or the state names it: Terraform needs its entry then.
// Nothing is removed if the state can't be read. Calls `print` with a line for each removed provider.
Diagnostics remove_unused_providers(Context& context, const apply::Operation& operation, bool is_lock_readonly,
                                    const std::function<void(const std::string&)>& print);

}  // namespace terrace::cli
