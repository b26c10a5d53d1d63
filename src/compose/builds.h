// Takes the `build` of each service out of a project. Nodes get only images.
#pragma once

#include "compose/project.h"

namespace terrace::compose {

// Returns whether a build's context is a folder, and no URL, image or other build.
bool is_local_context(const std::string& context);

// Fills Project::builds, and gives each built service an image. A service that names another's image shares its build.
// Without `local`, nothing is built.
void take_builds(Project& project, LocalFiles* local);

}  // namespace terrace::compose
