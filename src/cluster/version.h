// The program's own version.
#pragma once

namespace terrace {

inline constexpr const char* kVersion = TERRACE_VERSION;

}  // namespace terrace
