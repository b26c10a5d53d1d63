#include "base/message_secrets.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <re2/re2.h>

namespace terrace {

namespace {

using Replacements = std::vector<std::pair<std::string, std::string>>;

// Adds what to hide of an assignment that is split in the wrong place: "pw= VALUE", 'pw VALUE', or only a value in
// Base64, whose padding looks like an equals sign.
void hide_split_assignment(const std::string& previous, const std::string& argument, Replacements& replacements) {
  static const RE2 kLacksValue(R"((?:--?[a-z-]+=)?[A-Za-z_][\w.-]*=)", RE2::Latin1);
  static const RE2 kTwoWords(R"(^--?(?:var|set|backend-config)[= ](([A-Za-z_][\w.-]*)[\s:]+[^=]{4,}))", RE2::Latin1);
  static const RE2 kBase64(R"((?:--?[a-z-]+=)?(?:([A-Za-z0-9+/]{8,})==|([A-Za-z0-9+/]{22,})=))", RE2::Latin1);
  if (argument.size() >= 4 && argument[0] != '-' && RE2::FullMatch(previous, kLacksValue))
    replacements.emplace_back(argument, "...");
  std::string first;
  std::string second;
  const std::string with_flag =
      argument.starts_with('-') || !previous.starts_with('-') ? argument : previous + "=" + argument;
  if (RE2::PartialMatch(with_flag, kTwoWords, &first, &second)) replacements.emplace_back(first, second + " ...");
  if (RE2::FullMatch(argument, kBase64, &first, &second)) replacements.emplace_back(first + second, "...");
}

}  // namespace

std::string without_url_passwords(std::string message) {
  // A user may have an @, and a password also a slash. What begins with digits and a slash is a port.
  static const RE2 kPassword(R"((\w://?[^\s:/"]*:)(?:\d*(?:[^\s\d/][^\s"]*)?)@)", RE2::Latin1);
  RE2::GlobalReplace(&message, kPassword, R"(\1...@)");
  return message;
}

std::string without_variable_values(std::string message) {
  // The value ends before the punctuation that follows it.
  static const RE2 kValue(R"((\b[A-Z][A-Z0-9_]*=)\S*[^\sA-Z_=".,:][A-Z_=]*)", RE2::Latin1);
  RE2::GlobalReplace(&message, kValue, R"(\1...)");
  return message;
}

std::string without_typed_values(std::string message, const std::vector<std::string>& arguments) {
  // A value of under four characters is no secret.
  static const RE2 kAssignment(R"((?s)(?:--?[a-z-]+=)?([A-Za-z_][\w.-]*=.{4,}))", RE2::Latin1);
  static const RE2 kQuery(R"((?s)://[^?]*(\?[\w.-]+=.{4,}))", RE2::Latin1);
  static const RE2 kPassword(R"((?s)://[^:/]*(:[^/]*\s[^/]*@))", RE2::Latin1);  // others: without_url_passwords()
  Replacements replacements;
  std::string previous;
  for (const std::string& argument : arguments) {
    hide_split_assignment(std::exchange(previous, argument), argument, replacements);
    std::string found;
    if (RE2::FullMatch(argument, kAssignment, &found) || RE2::PartialMatch(argument, kQuery, &found))
      replacements.emplace_back(found, found.substr(0, found.find('=')) + "=...");
    if (RE2::PartialMatch(argument, kPassword, &found)) replacements.emplace_back(found, ":...@");
  }
  // One value may be a part of another.
  std::ranges::sort(replacements, std::greater(), [](const auto& each) { return each.first.size(); });
  for (const auto& [typed, hidden] : replacements)
    RE2::GlobalReplace(&message, RE2(RE2::QuoteMeta(typed), RE2::Latin1), hidden);
  return message;
}

}  // namespace terrace
