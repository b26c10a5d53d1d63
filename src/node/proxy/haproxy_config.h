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

}  // namespace terrace::node
