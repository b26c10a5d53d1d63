// The documents by which `terrace apps run` gets a run's output: a request for the page at a position, and that page.
// Only the command keeps the position, so any leader can answer, and a request can be repeated.
#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "records/storage/document.h"

namespace terrace::inline records {

// The application is in its key, which a policy can restrict.
struct OutputRequest {
  std::string run;
  uint64_t position = 0;   // OutputPage::next of the page before
  bool takes_raw = false;  // see raw_text(); the programs of 0.4.0 neither send nor read that
};

struct OutputPiece {
  bool is_error = false;  // of standard error
  std::string bytes = {};
  bool operator==(const OutputPiece&) const = default;
};

struct OutputPage {
  // What follows its pieces.
  enum class Rest : uint8_t {
    kMore,         // another page
    kNotYet,       // the task still runs
    kNothing,      // the task has ended, and this was all
    kUnreachable,  // unknown for now
    kLost,
  };
  Rest rest = Rest::kLost;
  std::string why = {};  // sentences, for the last two
  std::vector<OutputPiece> pieces = {};
  uint64_t next = 0;
};

void describe(Fields& fields, OutputRequest& request);
void describe(Fields& fields, OutputPiece& piece);
void describe(Fields& fields, OutputPage& page);

// Returns the page's JSON with only the sizes of its pieces, and then a NUL and their bytes. That spares the Base64.
std::string raw_text(const OutputPage& page);
// Reads both forms.
template <>
Result<OutputPage> from_text<OutputPage>(const std::string& text);

}  // namespace terrace::inline records
