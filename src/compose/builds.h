// Takes the `build` of each service out of a project. Nodes get only images.
#pragma once

#include "compose/project.h"

namespace terrace::compose {

// Fills Project::builds, and gives each built service an image. A service that names another's image shares its build.
// Without `local`, nothing is built.
void take_builds(Project& project, LocalFiles* local);

}  // namespace terrace::compose
