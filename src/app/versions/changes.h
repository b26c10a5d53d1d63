// Changes between two versions that Docker would ignore, or reject halfway through a deploy.
#pragma once

#include <string>

#include "app/composition.h"
#include "compose/files.h"

namespace terrace::inline app {

// Fails if `next` changes a network, a volume or the mode of a service that `running` has.
Status<AppProblem> check_change(const std::string& app, const Composition& running, const Composition& next);

}  // namespace terrace::inline app
