// proxy-config: reads routes as etcd has them, and prints the configuration that a worker gives its HAProxy.
#include <iostream>
#include <iterator>

#include "node/proxy/haproxy_config.h"

int main() {
  const auto routes = terrace::node::parse_routes({std::istreambuf_iterator<char>(std::cin), {}});
  if (!routes.ok()) {
    std::cerr << routes.error().message << "\n";
    return 1;
  }
  std::cout << terrace::node::ProxyConfig{*routes, true}.text();
  return 0;
}
