// The output of `terrace upgrade`: what the operator must know, the files that change, and their differences.
#pragma once

#include <string>
#include <vector>

#include "cli/context.h"
#include "cluster/run/platform_upgrade.h"

namespace terrace::cli {

using cluster::FileChange;

// Prints the notes, then the changed files, with one line for each stack or module.
void print_upgrade_summary(Context& context, std::vector<std::string> notes, const std::vector<FileChange>& changes);

// Prints the differences of the text files. New files come last.
void print_upgrade_differences(Context& context, const std::vector<FileChange>& changes);

}  // namespace terrace::cli
