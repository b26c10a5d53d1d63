// Exception handling for the agent's background tasks. An exception in one pass is logged, and stops neither the next
// pass nor another task.
#pragma once

#include <exception>
#include <memory>
#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/result.h"
#include "base/task.h"

namespace terrace::node {

// Converts an exception from `work` to an error. `Outcome` is a Status or a Result.
template <typename Outcome>
Task<Outcome> catch_exceptions(Task<Outcome> work) {
  std::string message;
  try {
    Outcome outcome = co_await work;
    co_return outcome;
  } catch (const std::exception& error) {
    message = error.what();
  }
  co_return Outcome(Failure{"unexpected error: " + message});
}

inline Task<Status<>> catch_exceptions(Task<void> work) {
  std::string message;
  try {
    co_await work;
    co_return Status<>();
  } catch (const std::exception& error) {
    message = error.what();
  }
  co_return Status<>(Failure{"unexpected error: " + message});
}

// Logs an exception from `work`. Wraps tasks that are spawned or added to a TaskGroup.
inline Task<void> log_exceptions(Log& log, Task<void> work) {
  const Status<> done = co_await catch_exceptions(std::move(work));
  if (!done.ok()) log.write(LogLevel::kError, done.error().message);
}

// Sets the event after a delay. A loop that waits for it can be woken earlier.
inline Task<void> set_after(Loop& loop, Duration delay, std::shared_ptr<Event> event) {
  co_await loop.sleep(delay);
  event->set();
}

}  // namespace terrace::node
