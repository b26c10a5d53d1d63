// Reads a stored version of an application for the swarm leader. A version keeps its meaning, so these rules never
// change: they are those of every released agent. Most versions hold a finished stack (app/versions/package.h),
// which passes them unchanged. Some from before 0.4.0 hold the user's files, which the command has checked.
#pragma once

#include <string>

#include "app/composition.h"
#include "app/names.h"
#include "compose/files.h"

namespace terrace::inline app {

// `variables` are the platform's, such as TERRACE_CLUSTER. The version's .env file adds to them.
Result<Composition, AppProblem> read_composition(const std::string& app, const FileReader& read,
                                                 const Variables& variables);
Result<Composition, AppProblem> read_composition(const std::string& app, const AppFiles& files,
                                                 const Variables& variables);

}  // namespace terrace::inline app
