// The rules for an application of the variable `applications`. Whoever may deploy it can store any version, so the
// swarm leader checks the stored form, and allows only what it knows to be safe.
#pragma once

#include <string>

#include "node/apps/compat/compose.h"
#include "node/apps/versions/stack_settings.h"

namespace terrace::node {

// Fails if a confined application could reach its node or another application's data, or if a shared volume is invalid.
// `listed` is null for an application that is not listed.
Status<AppProblem> check_listed(const std::string& app, const Composition& composition, const ListedApp* listed);

}  // namespace terrace::node
