// Decides which application a project is deployed as. An existing application keeps its name, and no project takes
// the place of another by accident.
#pragma once

#include <string>

#include "cluster/apps/apps.h"
#include "cluster/apps/folder.h"

namespace terrace::cluster {

// The settings must have been read.
Result<std::string> choose_name(Apps& apps, const AppFolder& folder, const ProjectOrigin& origin);

}  // namespace terrace::cluster
