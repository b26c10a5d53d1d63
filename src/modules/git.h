// Clones the repository of a module.
#pragma once

#include <string>
#include <vector>

#include "base/processes.h"
#include "modules/cli_file.h"

namespace terrace::modules {

// Runs a program, and returns its standard output. The error has its standard error.
Task<Result<std::string, std::string>> output_of(Processes& processes, Command command);

// Runs a program. The error has its output.
Task<Status<std::string>> run_program(Processes& processes, std::vector<std::string> arguments);

// `url` may have the parameters ref, depth and sshkey.
Task<Status<std::string>> clone_repository(Processes& processes, Environment environment, std::string url,
                                           std::string into);

}  // namespace terrace::modules
