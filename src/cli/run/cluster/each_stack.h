// Runs Terraform's commands for one root module in each stack of a cluster directory.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/context.h"

namespace terrace::cli {

// Returns the folders in stacks/ that have configuration files, valid or not.
std::vector<std::string> stack_names(Context& context);
// Returns the named stacks, or all. Prints the error and returns an empty list if a name is unknown.
std::vector<std::string> chosen_stacks(Context& context, const Arguments& names);
// Runs `command` with each stack's folder as the working directory. If any fails, prints which and returns exit code 1.
// With `json`, adds nothing to the command's own output.
int in_each_stack(Context& context, const Arguments& names, bool json, const std::function<int()>& command);
// Prints "2 of 12 stacks failed: vpc, s3" if any stack failed.
void print_failed(Context& context, const std::vector<std::string>& failed, std::size_t all);

// Rejects an argument of a command that takes stack names only in a cluster directory. Returns exit code 1.
int too_many_arguments(Context& context, const std::string& command);

}  // namespace terrace::cli
