// A version as `terrace apps check` and a dry run show it.
#pragma once

#include <nlohmann/json.hpp>

#include "app/composition.h"

namespace terrace::inline app {

// Returns what Docker gets of a version, with the contents of its configs. Secrets appear by their keys only.
nlohmann::json describe_version(const Composition& composition);

}  // namespace terrace::inline app
