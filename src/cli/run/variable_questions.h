// Prompts for variables that have no value, on a terminal or through a pipe, as Terraform does.
#pragma once

#include <vector>

#include "cli/context.h"
#include "config/module.h"
#include "config/variables.h"

namespace terrace::cli {

// Returns false if TF_INPUT is 0 or false, which disables prompts like -input=false.
bool may_ask(const Context& context);

// Returns the entered values as -var options. Stops at the end of the input.
std::vector<config::VariableOption> ask_for_variables(Context& context, const config::Module& root,
                                                      config::VariableSources sources);

}  // namespace terrace::cli
