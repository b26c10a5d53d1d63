#include "app/missing_secrets.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace terrace::inline app {

std::set<std::string> parameters_of(const Composition& composition) {
  std::set<std::string> keys;
  for (const auto& [name, secret] : composition.secrets) keys.insert(secret.parameter);
  return keys;
}

std::optional<AppProblem> missing_secrets(const std::string& app, std::set<std::string> keys,
                                          const SecretVersions& stored) {
  std::erase_if(keys, [&](const std::string& key) { return stored.contains(key); });
  if (keys.empty()) return std::nullopt;
  if (keys.size() == 1)
    return AppProblem{fmt::format("{} has no secret {}", app, *keys.begin()),
                      fmt::format("Set it with \"terrace apps secret set {} {}\".", app, *keys.begin())};
  return AppProblem{fmt::format("{} has no secrets {}", app, fmt::join(keys, ", ")),
                    fmt::format("Write a line KEY=VALUE for each into a file, and run \"terrace apps secret import {} "
                                "FILE\".",
                                app)};
}

}  // namespace terrace::inline app
