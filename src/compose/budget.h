// Limits what an application's files expand to. Every step that copies or creates values spends from one budget first.
#pragma once

#include <cstddef>

#include <nlohmann/json.hpp>

namespace terrace::compose {

class Budget {
 public:
  static constexpr size_t kValueBytes = 64;  // what a value costs besides its text

  // Each throws AppProblem if the budget is exceeded.
  void spend(size_t bytes);
  void spend_on(const nlohmann::json& value);

 private:
  size_t spent_ = 0;
};

}  // namespace terrace::compose
