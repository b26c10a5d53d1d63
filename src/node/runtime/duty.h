// What a node does again and again, each by itself. Whatever goes wrong in one round is logged, and neither the next
// round nor another duty stops for it: the loops of src/node run their rounds through this.
#pragma once

#include <exception>
#include <string>

#include "base/log.h"
#include "base/result.h"
#include "base/task.h"

namespace terrace::node {

// An exception that leaves `work` becomes an error, which the caller logs as any other. `Answer` is a Status or a
// Result whose error is text.
template <typename Answer>
Task<Answer> caught(Task<Answer> work) {
  std::string fault;
  try {
    Answer answer = co_await work;
    co_return answer;
  } catch (const std::exception& error) {
    fault = error.what();
  }
  co_return Answer(Failure{"unexpected fault: " + fault});
}

inline Task<Status<std::string>> caught(Task<void> work) {
  std::string fault;
  try {
    co_await work;
    co_return Status<std::string>();
  } catch (const std::exception& error) {
    fault = error.what();
  }
  co_return Status<std::string>(Failure{"unexpected fault: " + fault});
}

// For tasks that nobody waits for, or that stand in a group: an exception of theirs is logged here.
inline Task<void> contained(Log& log, Task<void> work) {
  const Status<std::string> done = co_await caught(std::move(work));
  if (!done.ok()) log.write(LogLevel::kError, done.error());
}

}  // namespace terrace::node
