#include "compose/secret_references.h"

#include <fmt/format.h>
#include <re2/re2.h>

namespace terrace::compose {

std::string secret_of_variable(const nlohmann::json& value) {
  static const RE2 kReference(R"(secret://([\w.-]{1,64}))");
  std::string key;
  return value.is_string() && RE2::FullMatch(value.get_ref<const std::string&>(), kReference, &key) ? key : "";
}

bool is_reference(std::string_view text) {
  static const RE2 kWhole(R"((?i)(\xEF\xBB\xBF)?\s*secret://\S*\s*)", RE2::Latin1);
  return RE2::FullMatch({text.data(), text.size()}, kWhole);
}

bool has_reference(std::string_view text) {
  static const RE2 kWord(R"((?i)(?:^|[^a-z0-9+.$-])secret://)", RE2::Latin1);
  return RE2::PartialMatch({text.data(), text.size()}, kWord);
}

void refuse_references(const std::string& owner, const std::string& place, const nlohmann::json& value,
                       Problems& problems) {
  if (value.is_string() && has_reference(value.get_ref<const std::string&>()))
    problems.add({fmt::format("{} has an invalid secret:// in {}", owner, place), kReferenceAdvice});
  if (!value.is_structured()) return;
  for (const auto& [key, each] : value.items()) {
    const std::string member = place.empty() ? key : fmt::format("{}.{}", place, key);
    refuse_references(owner, value.is_array() ? place : member, each, problems);
  }
}

}  // namespace terrace::compose
