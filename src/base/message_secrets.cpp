#include "base/message_secrets.h"

#include <algorithm>
#include <functional>

#include <re2/re2.h>

namespace terrace {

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
  std::vector<std::pair<std::string, std::string>> replacements;
  for (const std::string& argument : arguments) {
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
