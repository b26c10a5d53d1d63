// Rough durations of slow AWS operations, so that users can tell whether a run hangs.
#pragma once

#include <string>
#include <string_view>

namespace terrace::cli {

// Returns a suffix such as ", usually a few minutes", or an empty string for a fast or unknown type.
std::string usual_time(std::string_view address);

}  // namespace terrace::cli
