// proxy-config [PREDECESSOR]: reads routes as etcd has them, and prints the configuration that a worker gives its
// HAProxy. After the text of a predecessor, it holds the requests of all routes.
#include <iostream>
#include <iterator>

#include "node/proxy/haproxy_config.h"

int main(int argc, char** argv) {
  const auto routes = terrace::node::parse_routes({std::istreambuf_iterator<char>(std::cin), {}});
  if (!routes.ok()) {
    std::cerr << routes.error().message << "\n";
    return 1;
  }
  terrace::node::ProxyConfig config{*routes, true};
  if (argc > 1) {
    config.follow(argv[1]);
    for (const auto& [name, route] : *routes) config.held.insert(name);
  }
  std::cout << config.text();
  return 0;
}
