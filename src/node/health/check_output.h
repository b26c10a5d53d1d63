// The cause of an unhealthy task quotes its health check, which may print secrets. What leaves the team's own screens
// has that part replaced.
#pragma once

namespace terrace::node {

inline constexpr const char* kCheckPrinted = "its health check printed: ";  // and its output, to the end
inline constexpr const char* kCheckFails = "its health check fails";

}  // namespace terrace::node
