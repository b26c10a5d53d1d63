// Reads the settings of an nginx or a Caddy that is behind the cluster's proxy. To it, each request comes from the
// proxy's address, and over plain HTTP. Only X-Forwarded-For and X-Forwarded-Proto tell of the client.
#pragma once

#include <set>
#include <string>
#include <vector>

namespace terrace::compose {

// A rule on the peer's address that the proxy passes.
struct OpenRule {
  std::string text;
  std::set<int> ports = {};    // on which it applies; empty if the file does not tell
  bool follows_header = true;  // it asks for the client's address, once the proxy is trusted
};

struct ProxyFile {
  std::vector<OpenRule> open_rules;
  bool trusts_proxy = false;
  bool reads_last_address = false;  // of X-Forwarded-For. The client can write the others
  bool overwrites_scheme = false;   // for Caddy, unless it trusts the proxy
};

// `proxies` is the CIDR block that has the proxies' addresses.
ProxyFile read_nginx_file(const std::string& text, const std::string& proxies);
ProxyFile read_caddyfile(const std::string& text, const std::string& proxies);

}  // namespace terrace::compose
