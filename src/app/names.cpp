#include "app/names.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "app/stack_settings.h"

namespace terrace::inline app {

Status<AppProblem> check_app_name(const std::string& name) {
  constexpr size_t kMaxNameLength = 32;
  const bool is_valid = !name.empty() && name.size() <= kMaxNameLength && name[0] != '-' &&
                        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
  if (is_valid) return {};
  return Failure{AppProblem{fmt::format("Invalid name \"{}\"", name),
                            fmt::format("An application's name must have 1 to {} lower-case letters, digits and "
                                        "hyphens, and must not begin with a hyphen.",
                                        kMaxNameLength)}};
}

std::string database_part(const std::string& key) {
  for (const char* part : {"host", "port", "user", "password", "database"}) {
    if (key == fmt::format("{}.{}", kDatabaseSecret, part)) return part;
  }
  return "";
}

Status<AppProblem> check_secret_key(const std::string& key) {
  const bool is_valid = !key.empty() && key.size() <= 64 && std::all_of(key.begin(), key.end(), [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.';
  });
  if (is_valid) return {};
  return Failure{AppProblem{fmt::format("Invalid key \"{}\"", key),
                            "A secret's key has 1 to 64 letters, digits, dots, hyphens and underscores."}};
}

Variables platform_variables(const std::string& cluster, const std::string& account, const std::string& region,
                             const std::string& bucket) {
  Variables variables{{"TERRACE_CLUSTER", cluster}, {"TERRACE_ACCOUNT", account}, {"TERRACE_REGION", region}};
  if (!bucket.empty()) variables["TERRACE_BUCKET"] = bucket;
  return variables;
}

}  // namespace terrace::inline app
