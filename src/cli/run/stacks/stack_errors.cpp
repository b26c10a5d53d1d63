#include "cli/run/stacks/stack_errors.h"

#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "cli/error_causes.h"

namespace terrace::cli {

namespace {

// "The state of vpc", "The states of s3, vpc".
template <typename Map>
std::string states_named(const Map& by_stack) {
  std::vector<std::string> names;
  names.reserve(by_stack.size());
  for (const auto& [name, value] : by_stack) names.push_back(name);
  return fmt::format("The state{} of {}", names.size() == 1 ? "" : "s", joined(names));
}

}  // namespace

Diagnostics StackErrors::add(const std::string& stack, const Diagnostics& diagnostics) {
  Diagnostics unseen;
  for (const Diagnostic& each : diagnostics.items()) {
    if (const UnsavedState unsaved = unsaved_state(each); unsaved != UnsavedState::kNo) {
      unsaved_[stack] = unsaved == UnsavedState::kInErroredFile;
      if (unsaved != UnsavedState::kPrinted) continue;
    }
    if (std::string permission = missing_permission(each.summary + "\n" + each.detail); !permission.empty())
      permissions_.insert(std::move(permission));
    if (std::string command = unlock_command(each); !command.empty()) locks_[stack] = std::move(command);
    const std::string cause = cause_of(each);
    const bool is_new = shown_.insert(cause).second;
    if (is_new) first_stacks_[cause] = stack;
    // Within one stack, equal errors are about different places.
    const auto first = first_stacks_.find(cause);
    const bool is_own = first != first_stacks_.end() && first->second == stack;
    if (is_new || (is_own && general_cause(each).empty())) unseen.add(each);
  }
  return unseen;
}

std::string StackErrors::permissions_text() const {
  if (permissions_.size() < 2) return {};
  return fmt::format("The credentials lack these permissions: {}.\n", fmt::join(permissions_, ", "));
}

std::string StackErrors::unsaved_text() const {
  if (unsaved_.empty()) return {};
  std::string commands;
  for (const auto& [stack, has_copy] : unsaved_) {
    if (has_copy) commands += fmt::format("  terrace -chdir=stacks/{} state push errored.tfstate\n", stack);
  }
  const std::string text = states_named(unsaved_) + " could not be saved. ";
  if (commands.empty()) return text + "The next run recovers the changes from the journal. Fix the problem.\n";
  return text + "Fix the problem, then push the local copies:\n" + commands;
}

std::string StackErrors::take_locks_text() {
  const std::map<std::string, std::string> locks = std::exchange(locks_, {});
  if (locks.empty()) return {};
  std::set<std::string> commands;
  for (const auto& [stack, command] : locks) commands.insert(command);
  return fmt::format("{} could not be unlocked. If the next run finds a lock, remove it:\n  {}\n", states_named(locks),
                     fmt::join(commands, "\n  "));
}

}  // namespace terrace::cli
