// The output of `terrace upgrade`: what the operator must know, the files that change, and their differences.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/context.h"

namespace terrace::cli {

struct FileChange {
  std::string path;
  std::string before;
  std::optional<std::string> after;  // nullopt if the file is removed
  bool is_new = false;
  int conflicts = 0;
};

// Returns the stack or module that a file belongs to: "stacks/vpc" for "stacks/vpc/main.tf". Other files have none.
std::string unit_of(const std::string& path);

// Prints the notes, then the changed files, with one line for each stack or module.
void print_upgrade_summary(Context& context, std::vector<std::string> notes, const std::vector<FileChange>& changes);

// Prints the differences of the text files. New files come last.
void print_upgrade_differences(Context& context, const std::vector<FileChange>& changes);

}  // namespace terrace::cli
