// Fuzzes parsers by mutating valid texts. Such tests are named Fuzz.PARSER, and `./terrace-dev fuzz` runs them for
// longer. TERRACE_FUZZ_SEED selects the mutations, TERRACE_FUZZ_SECONDS the duration.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace terrace::test {

// Parses a text. Returns a description of any problem with the result, or an empty string.
using FuzzTarget = std::function<std::string(const std::string&)>;

// Calls `read` with mutations of the `good` texts, under a memory limit. Returns a report on the text that made it
// fail, throw or take more than ten seconds; otherwise an empty string.
std::string fuzz(const std::vector<std::string>& good, const FuzzTarget& read);

// Returns a target which checks that an accepted text survives being written and parsed again.
template <typename Parse, typename Write>
FuzzTarget round_trip(Parse parse, Write write) {
  return [=](const std::string& text) -> std::string {
    const auto read = parse(text);
    if (!read) return "";
    const std::string written = write(*read);
    const auto again = parse(written);
    return again && write(*again) == written ? "" : "comes back different: " + written;
  };
}

// Reads a file of the project, whole or split at each `mark`.
std::vector<std::string> samples(const std::string& path, const std::string& mark = "");

}  // namespace terrace::test
