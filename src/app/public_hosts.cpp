#include "app/public_hosts.h"

#include <algorithm>

#include "base/age.h"
#include "base/duration.h"

namespace terrace::inline app {

std::vector<compose::PublicHost> hosts_in(const Labels& labels) {
  std::string text = label_text(labels, compose::kHttpsLabel);
  if (text.starts_with(compose::kPrivateMark)) text.erase(0, compose::kPrivateMark.size());
  text += "," + label_text(labels, compose::kWildcardsLabel);
  Result<std::vector<compose::PublicHost>> hosts = compose::parse_https_label(text);
  return hosts.ok() ? std::move(*hosts) : std::vector<compose::PublicHost>();
}

std::vector<std::string> redirects_in(const Labels& labels) {
  if (hosts_in(labels).empty()) return {};
  return compose::parse_redirect_label(label_text(labels, compose::kRedirectLabel)).value_or({});
}

bool is_private(const Labels& labels) {
  return label_text(labels, compose::kHttpsLabel).starts_with(compose::kPrivateMark);
}

std::map<std::string, std::string> routes_in(const Composition& composition, bool are_open) {
  std::map<std::string, std::string> routes;
  for (const auto& [name, service] : read_services(composition)) {
    const std::string allowed = label_text(service.labels, compose::kAllowLabel) + ",";
    const bool lists_all =
        allowed.find(".0/0,") != std::string::npos && !service.labels.contains(compose::kPasswordLabel);
    if ((!is_private(service.labels) || lists_all) != are_open) continue;
    for (const compose::PublicHost& host : hosts_in(service.labels)) routes[host.name] = name;
  }
  return routes;
}

std::set<std::string> host_names_in(const Labels& labels) {
  std::set<std::string> names;
  for (const compose::PublicHost& host : hosts_in(labels)) names.insert(compose::host_part(host.name));
  for (const std::string& host : redirects_in(labels)) names.insert(host);
  return names;
}

uint64_t route_timeout_in(const Labels& labels) {
  const Duration timeout = parse_duration(label_text(labels, compose::kHttpsTimeoutLabel)).value_or(Duration{0});
  return static_cast<uint64_t>(std::max<int64_t>(whole_seconds(timeout), 0));
}

bool has_public_services(const Composition& composition) {
  return std::ranges::any_of(read_services(composition), [](const auto& each) { return each.second.is_public(); });
}

}  // namespace terrace::inline app
