// The passphrase of the CAs' keys, from the environment, its file or the terminal.
#pragma once

#include <string>

#include "cli/context.h"

namespace terrace::cli {

// A new one is entered twice. `cluster` is the directory that has the keys.
Result<std::string> ask_passphrase(Context& context, bool is_new, const std::string& cluster = ".");

}  // namespace terrace::cli
