// The passphrase of the CAs' keys, from the environment or the terminal.
#pragma once

#include <string>

#include "cli/context.h"

namespace terrace::cli {

// A new one is entered twice.
Result<std::string> ask_passphrase(Context& context, bool is_new);

}  // namespace terrace::cli
