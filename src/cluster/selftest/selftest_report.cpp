#include "cluster/selftest/selftest_report.h"

#include <limits>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/encoding.h"
#include "base/text.h"
#include "cluster/console.h"

namespace terrace::cluster {

namespace {

// Keeps private and link-local addresses: they tell nodes apart, and identify nobody.
std::string without_public_addresses(const std::string& text) {
  static const RE2 kAddress(R"(\b(?:\d{1,3}\.){3}\d{1,3}\b)");
  static const RE2 kPrivate(R"((?:0|10|127|169\.254|192\.168|172\.(?:1[6-9]|2\d|3[01]))\..*)");
  std::string out;
  std::size_t at = 0;
  for (re2::StringPiece found; kAddress.Match(text, at, text.size(), RE2::UNANCHORED, &found, 1);) {
    const auto begin = static_cast<std::size_t>(found.data() - text.data());
    out += text.substr(at, begin - at);
    out += RE2::FullMatch(found, kPrivate) ? std::string(found) : "<address>";
    at = begin + found.size();
  }
  return out + text.substr(at);
}

}  // namespace

CheckResult check_passed(std::string text, std::string details) {
  return {CheckResult::Outcome::kPassed, std::move(text), std::move(details)};
}

CheckResult check_failed(std::string text, std::string details) {
  return {CheckResult::Outcome::kFailed, std::move(text), std::move(details)};
}

CheckResult check_left_out(std::string why, std::string details) {
  return {CheckResult::Outcome::kLeftOut, std::move(why), std::move(details)};
}

const char* to_string(CheckResult::Outcome outcome) {
  constexpr const char* kNames[] = {"passed", "failed", "left out"};
  return kNames[static_cast<int>(outcome)];
}

std::string selftest_report(const std::string& heading, const std::vector<CheckResult>& results,
                            const std::vector<std::string>& unreached) {
  std::string lines, details, untested;
  for (const CheckResult& each : results) {
    (each.outcome == CheckResult::Outcome::kLeftOut ? untested : lines) +=
        fmt::format("{:<9}{:<16}{:>5} s  {}\n", to_string(each.outcome), each.name, each.seconds, each.text);
    if (!each.details.empty())
      details +=
          fmt::format("\n{}:\n{}", each.name, last_lines(each.details, std::numeric_limits<std::size_t>::max(), "  "));
  }
  if (!unreached.empty()) untested += "The self-test did not reach: " + joined(unreached) + "\n";
  return heading + "\n\n" + lines + details + "\nNot tested:\n" + untested;
}

std::string redacted(std::string text, const std::vector<std::string>& literals) {
  static const std::pair<const RE2, const char*> kRules[] = {
      {R"((?s)-----BEGIN [A-Z ]+-----.*?(?:-----END [A-Z ]+-----|$))", "<PEM block>"},
      {R"(\b(user|assumed-role)/[\w+=,.@/-]+)", R"(\1/<name>)"},
      {R"(\b(?:AKIA|ASIA|AIDA|AROA)[A-Z0-9]{12,}\b)", "<key id>"},
      {R"(SWMTKN-[\w-]+|[\w+/=-]{100,})", "<token>"},
      {R"([\w.+-]+@[\w.-]+)", "<user>"},
      {R"((^|[^0-9a-f])\d{12}($|[^0-9a-f]))", R"(\1<account>\2)"},
  };
  text = to_utf8(std::move(text));
  for (const std::string& literal : literals) {
    if (!literal.empty()) RE2::GlobalReplace(&text, RE2::QuoteMeta(literal), "<redacted>");
  }
  for (const auto& [pattern, replacement] : kRules) RE2::GlobalReplace(&text, pattern, replacement);
  return without_public_addresses(text);
}

}  // namespace terrace::cluster
