// Keeps track of the errors of a run across stacks, so that each cause is printed once and the last lines are true.
#pragma once

#include <map>
#include <set>
#include <string>

#include "diag/diagnostic.h"

namespace terrace::cli {

class StackErrors {
 public:
  // `shown` has the causes that the command has printed, also outside of this run.
  explicit StackErrors(std::set<std::string>& shown) : shown_(shown) {}

  // Takes a stack's diagnostics, and returns those that are to be printed.
  Diagnostics add(const std::string& stack, const Diagnostics& diagnostics);

  // Each of these returns whole lines, or an empty string if there is nothing to say.
  // The missing permissions, if the printed error names only one of several.
  std::string permissions_text() const;
  // The states that could not be saved, and what to do about them.
  std::string unsaved_text() const;
  // The locks that could not be released since the last call.
  std::string take_locks_text();

 private:
  std::set<std::string>& shown_;
  std::map<std::string, std::string> first_stacks_;  // by cause
  std::set<std::string> permissions_;
  std::map<std::string, bool> unsaved_;       // by stack: whether errored.tfstate has its state
  std::map<std::string, std::string> locks_;  // by stack: the command that removes its lock
};

}  // namespace terrace::cli
