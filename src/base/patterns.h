// Regular expressions that are known only at run time.
#pragma once

#include <memory>
#include <string>

#include <re2/re2.h>

namespace terrace {

// Remembers recent patterns, because compiling one takes far longer than matching. An invalid one is not ok().
std::shared_ptr<const RE2> compiled_pattern(const std::string& source);

}  // namespace terrace
