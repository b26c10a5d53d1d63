// The error of the agent and of the operations on a cluster. Decisions test its code, never its words.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

namespace terrace {

struct Error {
  enum Code : uint8_t {
    kOther,
    kDenied,       // a policy forbids the request
    kNotFound,     // what must exist does not
    kConflict,     // somebody else has written first, or holds the lock
    kDamaged,      // stored data can't be used as it is
    kTimeout,      // the work may still go on
    kRefused,      // by a guard, an operator or a peer; nothing was changed
    kInterrupted,  // by a signal
    kShown,        // a step that prints has already told the user
  };

  Error() = default;
  Error(std::string text) : message(std::move(text)) {}
  Error(const char* text) : message(text) {}
  Error(Code kind, std::string text, std::string more = {})
      : code(kind), message(std::move(text)), detail(std::move(more)) {}

  Code code = kOther;
  std::string message;  // one line: what went wrong
  std::string detail;   // sentences for an operator: the cause, and what to do; may be empty
};

// Returns the error "ACTION failed". `cause` becomes its detail, and keeps its code.
Error action_failed(const std::string& action, const Error& cause);

}  // namespace terrace
