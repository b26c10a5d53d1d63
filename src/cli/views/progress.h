// Shows the progress of each stack of a run in the status line.
#pragma once

#include <string>
#include <vector>

#include "cli/activity.h"

namespace terrace::cli {

class Progress {
 public:
  explicit Progress(Context& context) : doing_(context, "", true) {}

  // Adds a stack with `total` steps. Stacks are shown in the order in which they are added.
  void add(const std::string& stack, int total);
  void begin(const std::string& stack);
  void step(const std::string& stack);
  void finish(const std::string& stack, bool failed);

 private:
  enum class Phase : uint8_t { kWaiting, kRunning, kDone, kFailed };
  struct Stack {
    std::string name;
    int done = 0;
    int total = 0;
    Phase phase = Phase::kWaiting;
  };
  Stack& at(const std::string& name);
  std::string line() const;

  std::vector<Stack> stacks_;
  Doing doing_;
};

}  // namespace terrace::cli
