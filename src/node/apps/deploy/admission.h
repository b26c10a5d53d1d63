// Decides whether a version of an application may go to Docker, by its entry in the variable `applications`.
#pragma once

#include <string>

#include "node/apps/deploy/render.h"
#include "node/apps/versions/listing.h"

namespace terrace::node {

// Fails if the application is confined, and the rendering has anything that confinement does not allow.
Status<AppProblem> admit_rendering(const std::string& app, const Listing& listing, const Rendering& rendering);

// The same ahead of time, for a trial rendering of the whole version. Also fails if a shared volume is invalid.
// `listed` is null for an application that is not listed.
Status<AppProblem> check_listed(const std::string& app, const Composition& composition, const ListedApp* listed);

}  // namespace terrace::node
