// Collects the errors of a project, so that one run reports all of them.
#pragma once

#include <functional>
#include <vector>

#include "compose/source.h"

namespace terrace::compose {

class Problems {
 public:
  // Keeps one problem of each summary, and no more than a hundred.
  void add(const AppProblem& problem);
  // Runs a step, and adds the AppProblem that it throws. Returns whether the step has succeeded.
  bool attempt(const std::function<void()>& step);
  bool empty() const { return found_.empty(); }
  // Throws the first problem, with the others in `more`.
  void throw_if_any() const;

 private:
  std::vector<AppProblem::Further> found_;
};

}  // namespace terrace::compose
