// The serial console of an instance: the only trace of a node that did not boot far enough to report.
#pragma once

#include <string>
#include <string_view>

#include "aws/provider/backend.h"

namespace terrace::cluster {

// Returns the console output, cleaned by plain_console_text(). It is empty if EC2 has none yet.
Task<Result<std::string, aws::ApiError>> read_console(aws::Backend& backend, std::string instance);

// Removes escape sequences, and all control characters but line feeds and tabs. The result is valid UTF-8.
std::string plain_console_text(std::string bytes);

// Returns the last `count` lines of `text` that are not blank, each with `indent` in front.
std::string last_lines(std::string_view text, std::size_t count, std::string_view indent);

}  // namespace terrace::cluster
