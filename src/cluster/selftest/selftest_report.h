// The results of `terrace selftest`, and the report that a user can attach to a bug report.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace terrace::cluster {

struct CheckResult {
  enum class Outcome : uint8_t { kPassed, kFailed, kLeftOut };
  Outcome outcome = Outcome::kPassed;
  std::string text;          // the observation, or why the check failed or was left out
  std::string details = {};  // lines for the report, such as the output of a command that failed
  std::string name = {};
  int64_t seconds = 0;
};

CheckResult check_passed(std::string text, std::string details = {});
CheckResult check_failed(std::string text, std::string details = {});
CheckResult check_left_out(std::string why, std::string details = {});

const char* to_string(CheckResult::Outcome outcome);  // "passed", "failed", "left out"

// Returns one line for each check that has run, then the details, then what was not tested. `unreached` are the names
// of the checks that have no result yet.
std::string selftest_report(const std::string& heading, const std::vector<CheckResult>& results,
                            const std::vector<std::string>& unreached);

// Replaces possible secrets and anything that identifies an account or a person: account and key IDs, the names of
// users and sessions, e-mail and public IPv4 addresses, PEM blocks, long tokens, and each of `literals`.
std::string redacted(std::string text, const std::vector<std::string>& literals);

}  // namespace terrace::cluster
