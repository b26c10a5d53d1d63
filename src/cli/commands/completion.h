// Shell completion. The shell runs terrace with the typed text in COMP_LINE, as set up by -install-autocomplete.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/commands/commands.h"
#include "cli/context.h"

namespace terrace::cli {

// Returns the sorted commands, subcommands, flags and stacks that complete `line`, which begins with "terrace".
std::vector<std::string> completions(Context& context, const std::string& line);

// Returns the subcommands that a command's help lists.
std::set<std::string> subcommands_of(const Context& context, const Command& command);

// Prints the completions of COMP_LINE, one per line.
int complete(Context& context);

// Add completion to the user's files for bash, zsh and fish, or remove it.
int install_autocomplete(Context& context);
int uninstall_autocomplete(Context& context);

}  // namespace terrace::cli
