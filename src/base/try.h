// Macros that pass the error of a Result or a Status up to the caller.
#pragma once

#include "base/result.h"

namespace terrace::internal {

template <typename T, typename E>
T take_value(Result<T, E>& result) {
  return std::move(*result);
}
template <typename E>
void take_value(Status<E>&) {}

}  // namespace terrace::internal

// An expression with the result's value. It returns from the function after an error. Not for coroutines.
#define TRY(...)                                               \
  __extension__({                                              \
    auto tried = (__VA_ARGS__);                                \
    if (!tried.ok()) return ::terrace::Failure{tried.error()}; \
    ::terrace::internal::take_value(tried);                    \
  })

// A statement for coroutines. It drops the value.
#define CO_TRY(...)                                               \
  do {                                                            \
    const auto tried = __VA_ARGS__;                               \
    if (!tried.ok()) co_return ::terrace::Failure{tried.error()}; \
  } while (false)

namespace terrace {

// Names the step that has failed: TRY(in_step("Reading the lock", lock.read())).
template <typename Outcome>
Outcome in_step(const std::string& action, Outcome outcome) {
  if (outcome.ok()) return outcome;
  return Failure{action_failed(action, outcome.error())};
}

inline Failure<Error> fail_with(Error::Code code, std::string message, std::string detail = {}) {
  return {Error(code, std::move(message), std::move(detail))};
}

}  // namespace terrace
