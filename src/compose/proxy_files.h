// Reads the settings of an nginx or a Caddy that is behind the cluster's proxy. To it, each request comes from the
// proxy's address, and over plain HTTP. Only X-Forwarded-For and X-Forwarded-Proto tell of the client.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "compose/budget.h"

namespace terrace::compose {

using ProxyFiles = std::map<std::string, std::string_view>;  // by their path in the container

struct ProxySetting {
  std::string proxies;  // the CIDR block that has the addresses of the cluster's proxies
  std::set<int> ports;  // that they send requests to
};

// A rule on addresses that any client can pass, or of which that can't be told.
struct OpenRule {
  std::string text;
  std::string file;
  bool asks_for_peer = false;  // whatever is trusted, as Caddy's remote_ip does
};

struct ProxyFaults {
  std::optional<OpenRule> open_rule;  // the first
  bool drops_scheme = false;
};

ProxyFaults read_nginx_files(const ProxyFiles& files, const ProxySetting& setting, Budget& budget);
ProxyFaults read_caddy_files(const ProxyFiles& files, const ProxySetting& setting, Budget& budget);

}  // namespace terrace::compose
