// The documents by which `terrace apps run -stdin` sends its input to the task's node: a page, a request, and its
// answer. Only the command keeps the position, so any leader can answer, and a request can be repeated.
#pragma once

#include <cstdint>
#include <string>
#include "records/storage/record.h"

namespace terrace::inline records {

inline constexpr const char* kInputFeature = "run_input";  // in AppsReport::features; 0.4.0 lacks it
inline constexpr uint64_t kMaxInputBytes = 1'000'000'000;  // as for the output

// The application is in its key, which a policy can restrict.
struct InputRequest {
  enum class Step : uint8_t {
    kAppend,  // also keeps the task waiting, even without a page
    kStart,   // the input is whole
    kDelete,  // the task has ended
  };
  std::string run;
  Step step = Step::kAppend;
  uint64_t position = 0;  // the bytes that the node has so far
  uint64_t size = 0;      // of the page
  std::string page = {};  // its ID
};

struct InputAnswer {
  enum class Outcome : uint8_t {
    kDone,
    kUnread,       // the input is deleted, and the task has read none of it
    kUnreachable,  // unknown for now
    kFailed,
  };
  Outcome outcome = Outcome::kFailed;
  std::string why = {};  // sentences, for the last two
};

void describe(Fields& fields, InputRequest& request);
void describe(Fields& fields, InputAnswer& answer);

// In records/catalog.cpp.
extern const Record<std::string> kInputPage;
extern const Record<InputRequest> kInputRequest;
extern const Record<InputAnswer> kInputAnswer;

}  // namespace terrace::inline records
