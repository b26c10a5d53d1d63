#include "node/proxy/routes.h"

#include <re2/re2.h>
#include <algorithm>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/https_label.h"
#include "records/apps/apps.h"

namespace terrace::node {

namespace {

Route route_in(const nlohmann::json& document) {
  static const RE2 kName(R"([a-zA-Z0-9_][a-zA-Z0-9_-]{0,62})");
  constexpr uint64_t kMaxPort = 65535;
  constexpr size_t kMaxNameInDocker = 63;
  Route route{need_text(document, "app"), {}};
  if (!RE2::FullMatch(route.app, kName) || proxy_network(route.app).size() > kMaxNameInDocker)
    throw std::invalid_argument("an application has an invalid name");
  route.redirect = text_at(document, "redirect");
  route.timeout = std::min(number_at(document, "timeout"), kMaxRouteTimeout);
  // A swarm leader of 0.4.0 does not know the label that turns it off, so its routes have no compression.
  route.compresses = flag_at(document, "compress");
  if (!route.redirect.empty() && !compose::is_host_name(route.redirect))
    throw std::invalid_argument("a redirect has an invalid host");
  const nlohmann::json& ports = object_at(document, "ports");
  for (const auto& [service, unused] : ports.items()) {
    const uint64_t port = number_at(ports, service.c_str());
    const std::string name = route.app + "_" + service;
    if (!RE2::FullMatch(name, kName) || port == 0 || port > kMaxPort)
      throw std::invalid_argument("a service has an invalid name or port");
    route.ports[service] = static_cast<int>(port);
  }
  return route;
}

RouteGuard guard_in(const nlohmann::json& document) {
  const auto part = [&](const char* key) {
    return document.contains(key) ? std::optional(text_at(document, key)) : std::nullopt;
  };
  return guard_of(part("password"), part("allow"));
}

// A proxy of 0.4.0 reads neither "private" nor "wildcards", and so serves none of those routes.
const char* part_for(const std::string& name, const Route& route) {
  if (route.guard) return "private";
  if (compose::is_wildcard(name)) return "wildcards";
  return route.redirect.empty() && compose::is_host_name(name) ? "hosts" : "more";
}

}  // namespace

RouteGuard guard_of(const std::optional<std::string>& password, const std::optional<std::string>& allow) {
  static const RE2 kSaltedHash("[0-9a-f]{12}:[0-9a-f]{64}");
  RouteGuard guard{password.value_or(""), compose::parse_allow_label(allow.value_or("")).value_or({})};
  const bool is_valid = (!password || RE2::FullMatch(*password, kSaltedHash)) && (!allow || !guard.allow.empty());
  return is_valid ? guard : RouteGuard();
}

std::string routes_text(const Routes& routes) {
  nlohmann::json document{{"version", 1}, {"hosts", nlohmann::json::object()}};
  for (const auto& [name, route] : routes) {
    nlohmann::json& entry = document[part_for(name, route)][name];
    entry = {{"app", route.app}, {"ports", route.ports}};
    if (!route.redirect.empty()) entry["redirect"] = route.redirect;
    if (route.compresses) entry["compress"] = true;
    if (route.timeout > 0) entry["timeout"] = route.timeout;
    if (route.guard && !route.guard->password.empty()) entry["password"] = route.guard->password;
    if (route.guard && !route.guard->allow.empty()) entry["allow"] = joined(route.guard->allow, ",");
    if (route.maintenance) document["maintenance"][route.app] = *route.maintenance;
  }
  return json_text(document);
}

std::string routes_id(const std::string& text) {
  return hex_encode(sha256(text).substr(0, 8));
}

Result<Routes> parse_routes(const std::string& text) {
  try {
    const nlohmann::json document = need_object(text);
    if (!document.contains("hosts") || !document["hosts"].is_object())
      throw std::invalid_argument("\"hosts\" is missing");
    Routes routes;
    for (const std::string part : {"hosts", "more", "wildcards", "private"}) {
      for (const auto& [name, route] : object_at(document, part.c_str()).items()) {
        if (!compose::is_route_name(name)) throw std::invalid_argument("a host has an invalid name");
        routes[name] = route_in(route);
        if (part == "private") routes[name].guard = guard_in(route);
      }
    }
    const nlohmann::json& pages = object_at(document, "maintenance");
    for (auto& [name, route] : routes) {
      if (!pages.contains(route.app)) continue;
      route.maintenance = text_at(pages, route.app.c_str());
      if (route.maintenance->size() > kMaxMaintenancePageBytes) route.maintenance->clear();
    }
    return routes;
  } catch (const std::exception& error) {
    return Failure{std::string("the routes in etcd can't be read: ") + error.what()};
  }
}

std::string proxy_network(const std::string& app) {
  return app + "_" + compose::kHttpsNetwork;
}

std::set<std::string> proxy_networks(const Routes& routes) {
  std::set<std::string> networks;
  for (const auto& [host, route] : routes) {
    if (route.has_service()) networks.insert(proxy_network(route.app));
  }
  return networks;
}

}  // namespace terrace::node
