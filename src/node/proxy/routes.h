// The routes of public HTTPS. The swarm leader writes them to etcd, and each worker's proxy follows them. The key is
// missing while HTTPS is off.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "app/node_services.h"
#include "base/result.h"

namespace terrace::node {

inline constexpr const char* kRoutesKey = "terrace/routes";
// The names of the routes whose requests wait for a new task, separated by spaces. See node/proxy/request_holds.h.
inline constexpr const char* kHeldRoutesKey = "terrace/held-routes";

// Who may use a private route. A request must pass both parts. With neither, none passes.
struct RouteGuard {
  std::string password = {};            // "SALT:HASH", where the hash is an HMAC with SHA-256, in hex
  std::vector<std::string> allow = {};  // CIDR blocks
  bool operator==(const RouteGuard&) const = default;
};
// Takes the texts of the two labels. If one of them is invalid, nobody passes.
RouteGuard guard_of(const std::optional<std::string>& password, const std::optional<std::string>& allow);

struct Route {
  std::string app;
  std::map<std::string, int> ports;             // by service; there are two while a deploy renames one
  std::string redirect = {};                    // the host to which all requests are sent instead
  uint64_t timeout = 0;                         // in seconds; 0 for the default
  std::optional<std::string> maintenance = {};  // while it is on: Maintenance::page
  std::optional<RouteGuard> guard = {};
  bool compresses = true;
  bool operator==(const Route&) const = default;

  // A route without a service answers 503: the swarm has lost its application, and gets it again.
  bool has_service() const { return !ports.empty(); }
};
using Routes = std::map<std::string, Route>;  // by "HOST" or "HOST/PATH"; HOST may be a wildcard

std::string routes_text(const Routes& routes);
// Returns a short name for such a text.
std::string routes_id(const std::string& text);
// Any node can write the key, so this fails unless every name is one that a Compose file can have.
Result<Routes> parse_routes(const std::string& text);

// Return the network on which the proxies reach an application, and those of all routes.
std::string proxy_network(const std::string& app);
std::set<std::string> proxy_networks(const Routes& routes);

}  // namespace terrace::node
