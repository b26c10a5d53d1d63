#include "compose/problems.h"

#include <algorithm>

namespace terrace::compose {

namespace {

constexpr size_t kMaxProblems = 100;

}  // namespace

void Problems::add(const AppProblem& problem) {
  if (found_.size() < kMaxProblems && std::ranges::count(found_, problem.summary, &AppProblem::Further::summary) == 0)
    found_.push_back({problem.summary, problem.detail});
}

bool Problems::attempt(const std::function<void()>& step) {
  if (found_.size() == kMaxProblems) return false;
  try {
    step();
    return true;
  } catch (const AppProblem& problem) {
    add(problem);
    return false;
  }
}

void Problems::throw_if_any() const {
  if (!empty()) throw AppProblem{found_[0].summary, found_[0].detail, {std::next(found_.begin()), found_.end()}};
}

}  // namespace terrace::compose
