// The configuration of a worker's HAProxy.
#pragma once

#include <string>

#include "node/proxy/routes.h"

namespace terrace::node {

struct ProxyConfig {
  Routes routes;          // as parse_routes() accepts them
  bool is_ready = false;  // the load balancer's health check succeeds
  // These two are no part of id().
  std::set<std::string> held = {};  // the routes that begin with their kHoldServer switched on
  int turn = 0;                     // 0 or 1: which of two sockets that server has

  // Takes over the held requests of the configuration with this text.
  void follow(const std::string& predecessor);

  // The health check responds with this, which shows the configuration that HAProxy has loaded.
  std::string id() const;
  std::string text() const;
};

// The proxy's statistics page, which also switches servers. Only the container's own processes and root reach it.
inline constexpr const char* kProxyAdminSocket = "/dev/shm/admin.sock";
// While this server of a route is on, a request waits for another one.
inline constexpr const char* kHoldServer = "held";
std::string proxy_backend(const std::string& route);
// Returns the name with "_" for a wildcard's "*". The proxy knows a wildcard by that, and routes such a host to it.
std::string proxy_host(std::string name);

// At this path of its health port, a proxy tells whether it has servers for each host.
inline constexpr const char* kProxyServersPath = "/servers";
std::set<std::string> hosts_without_servers(const std::string& response);

}  // namespace terrace::node
