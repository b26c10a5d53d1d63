// The secrets that a version needs, and that nobody has set.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "app/composition.h"
#include "records/apps/apps.h"

namespace terrace::inline app {

// Returns the keys under which the version's secrets are stored.
std::set<std::string> parameters_of(const Composition& composition);

// Names all of `keys` that `stored` lacks.
std::optional<AppProblem> missing_secrets(const std::string& app, std::set<std::string> keys,
                                          const SecretVersions& stored);

}  // namespace terrace::inline app
