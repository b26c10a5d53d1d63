// docker compose takes variables from the shell. terrace does so only with -shell-env, and never drops one silently.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "compose/project.h"

namespace terrace::cluster {

enum class ShellUse : uint8_t { kUnstated, kTaken, kIgnored };

// Returns the variables that -shell-env takes.
Variables shell_variables(const Variables& environment);

// Returns the variables of the shell with which the project would be another one. One that shells or CI systems set
// themselves counts only if it changes the name. `read` gets those that it is to take.
std::vector<std::string> changing_variables(const Variables& environment,
                                            const std::function<compose::ProjectInput(const Variables&)>& read);

}  // namespace terrace::cluster
