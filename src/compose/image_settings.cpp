#include "compose/image_settings.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/duration.h"
#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/source.h"
#include "compose/syntax.h"

namespace terrace::compose {

std::optional<std::set<std::string>> parse_disposable_paths(const std::string& text) {
  std::set<std::string> paths;
  for (const std::string& each : split(text, ',')) {
    const std::string path(trim(each));
    if (path.empty()) continue;
    if (!path.starts_with('/')) return std::nullopt;
    paths.insert(clean_path(path));
  }
  return paths;
}

// Images keep data below the first four, such as in /tmp/kafka-logs and /var/cache/bind.
bool is_scratch_path(const std::string& path) {
  constexpr std::array kPaths = {"/tmp", "/var/tmp", "/var/cache", "/var/cache/nginx"};
  constexpr std::array kTrees = {"/dev/", "/proc/", "/run/", "/sys/", "/var/run/"};
  return std::ranges::count(kPaths, path) > 0 ||
         std::ranges::any_of(kTrees, [&](const char* tree) { return (path + "/").starts_with(tree); });
}

std::optional<Duration> digest_lifetime(const std::string& pull_policy) {
  constexpr std::string_view kEvery = "every_";
  if (pull_policy == "always") return Duration{0};
  if (pull_policy == "missing" || pull_policy == "if_not_present" || pull_policy == "never") return Duration::max();
  if (pull_policy == "daily") return std::chrono::days(1);
  if (pull_policy == "weekly") return std::chrono::weeks(1);
  if (!pull_policy.starts_with(kEvery)) return std::nullopt;
  const Result<Duration, std::string> every =
      parse_duration(docker_duration(pull_policy.substr(kEvery.size())).value_or(""));
  return every.ok() ? std::optional(*every) : std::nullopt;
}

void translate_pull_policy(const std::string& name, nlohmann::json& service) {
  constexpr size_t kMaxShown = 100;
  std::string policy = text_at(service, "pull_policy");
  const std::string refresh = text_at(service, "pull_refresh_after");
  service.erase("pull_policy");
  service.erase("pull_refresh_after");
  if (policy.empty() || policy == "build") return;
  if (policy == "refresh") policy = refresh.empty() ? "always" : "every_" + refresh;
  if (!digest_lifetime(policy))
    throw AppProblem{fmt::format("{} has the invalid pull_policy \"{}\"", name, policy.substr(0, kMaxShown)),
                     "Write always, missing, never, build, daily, weekly, or a period such as every_12h."};
  service["pull_policy"] = policy;
}

void stop_before_start(nlohmann::json& service) {
  for (const char* key : {"update_config", "rollback_config"}) {
    if (text_at(object_at(object_at(service, "deploy"), key), "order") != "start-first") continue;
    service["deploy"][key]["order"] = "stop-first";
    if (text_at(service, "stop_grace_period") == kTimeForOpenRequests) service.erase("stop_grace_period");
  }
}

}  // namespace terrace::compose
