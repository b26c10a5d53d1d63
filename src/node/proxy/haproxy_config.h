// The configuration of a worker's HAProxy.
#pragma once

#include <string>

#include "node/proxy/routes.h"

namespace terrace::node {

struct ProxyConfig {
  Routes routes;          // as parse_routes() accepts them
  bool is_ready = false;  // the load balancer's health check succeeds

  // The health check responds with this, which shows the configuration that HAProxy has loaded.
  std::string id() const;
  std::string text() const;
};

// At this path of its health port, a proxy tells how many servers it has for each host.
inline constexpr const char* kProxyServersPath = "/servers";
std::set<std::string> hosts_without_servers(const std::string& response);

}  // namespace terrace::node
