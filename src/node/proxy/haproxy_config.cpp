#include "node/proxy/haproxy_config.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>
#include <cctype>

#include "base/encoding.h"
#include "base/text.h"
#include "compose/https_label.h"

namespace terrace::node {

namespace {

constexpr const char* kProxySections = R"(# Written by terraced.
global
  maxconn 8000
  tune.bufsize 32768
  hard-stop-after 1h
  log stdout len 600 format raw local0

defaults
  mode http
  balance roundrobin
  # Each request gets a new connection, so that only a refused connection is ever retried.
  option http-server-close
  option redispatch 1
  # Docker's DNS can list stopped tasks for a while. If they are half of all, three retries lose 4% of the requests.
  retries 10
  # After a reload, the load balancer's connections end with a response, and not while a request is on its way.
  option idle-close-on-response
  timeout connect 2s
  # The load balancer must close idle connections first. It can wait for up to 4000 seconds.
  timeout http-keep-alive 4015s
  timeout client 4015s
  timeout server 75s
  timeout tunnel 1h

{resolvers}frontend health
  bind :{health_port}
  option httpclose
  http-request return status 200 content-type text/plain lf-string "{servers}\n" if {{ path {servers_path} }}
{docker_check}  http-request return status {status} content-type text/plain string {id}

frontend admin
  bind unix@{admin_socket} mode 600
  option httpclose
  stats uri /
  stats admin if TRUE

frontend public
  bind :{port}
  bind {predecessor} name predecessor
  # Neither the query nor a header: they can have secrets. node/proxy/request_log.h reads these lines.
  log global
  log-format "request %[var(txn.app)] %b %s %si %ST %Ta %ts %HM %{{+Q,+E}}HPO"
  option dontlognull
  http-request set-var(txn.host) req.hdr(host),field(1,:),lower
  # A host that has any route never gets to a wildcard.
  acl exact always_false
{exact}  http-request set-var(txn.host) 'var(txn.host),regsub("^[a-z0-9_-]+[.]",_.)' unless exact
  # A process that was replaced no longer resolves names.
  use_backend successor if {{ stopping }}
{paths}  use_backend host.%[var(txn.host)]
  default_backend unknown

backend successor
  server next 127.0.0.1:{port}

backend unknown
  http-request return status 404 content-type text/plain string "No application has this host.\n"
)";

// `hold` is how long a name keeps its addresses after Docker has ceased to know it.
constexpr const char* kProxyResolvers = R"(resolvers {name}
  nameserver engine 127.0.0.11:53
  accepted_payload_size 8192
  timeout resolve {interval}
  # HAProxy believes that a name is unknown only after its last try.
  resolve_retries 1
  timeout retry 1500ms
  hold valid 500ms
  hold nx {hold}
  hold other {hold}
  hold refused {hold}
  # A dockerd that hangs answers nothing, and its containers go on.
  hold timeout 2m

)";

// While dockerd hangs, the proxy learns of no deploy, and its node stops no old task. So the health check fails, at
// most 35 seconds into the silence. After it, the node gets 15 seconds to hear from the swarm. The check is a DNS query
// without a question, which Docker itself refuses.
constexpr const char* kProxyDockerRule =
    "  http-request return status 503 content-type text/plain string {} unless {{ srv_is_up(docker/dns) }}\n";
constexpr const char* kProxyDockerBackend = R"(
backend docker
  mode tcp
  option tcp-check
  tcp-check send-binary 000c747200000000000000000000
  tcp-check expect binary 7472
  timeout check 12s
  server dns 127.0.0.11:53 check inter 5s fall 2 rise 4
)";

// A new process has no servers until its first names are resolved, so a request waits for that once.
constexpr const char* kProxyBackend = R"(
backend host.{0}
  tcp-request inspect-delay 500ms
  tcp-request content accept if {{ nbsrv(host.{0}) gt 0 }} || WAIT_END
  http-request set-var(txn.app) str({1})
)";

constexpr const char* kProxyRedirect = R"(
backend host.{0}
  http-request set-var(txn.app) str({1})
  http-request redirect prefix https://{2} code 308
)";

constexpr const char* kProxyMaintenance =
    "  http-request return status 503 content-type \"text/html; charset=utf-8\" string {} hdr Retry-After 120 "
    "hdr Cache-Control no-store\n";
constexpr const char* kPlainMaintenancePage =
    "<!doctype html><meta name=viewport content=width=device-width><title>Maintenance</title>"
    "<h1>Down for maintenance</h1><p>Please try again in a few minutes.</p>\n";

// The name with its network can't be taken by another application's service.
// Docker lists a task once it is healthy, and unlists it two seconds before it stops it. A program that stops resets
// the connections that it has not accepted yet. So the last task stays only as a backup, behind the server that holds
// requests. It serves while that one is off, or until this node has heard of the next task.
constexpr const char* kProxyServers = R"(  server-template {service}. 64 {tasks} resolvers docker {options}
  server {service}.0 {tasks} resolvers lingering {options} resolve-opts allow-dup-ip backup
)";

// Nothing listens on that port. So HAProxy tries again each second, with a task as soon as there is one. A process
// that is replaced would never find that task, so its successor does listen there. Only this server has limits, so
// connslots is positive if it is alone, and -1 if there is a task.
constexpr const char* kProxyHold = R"(  server {server} {socket} backup maxconn 8000 maxqueue 1{state}
  acl crowded be_conn gt 1000
  acl crowded fe_conn(public) gt 6000
  http-request deny deny_status 503 if crowded {{ connslots gt 0 }}
  .if version_atleast(3.1)
  http-request set-retries 30 if {{ srv_is_up({server}) }}
  .endif
)";

// "/api" matches /api and /api/users, and not /apiary.
constexpr const char* kProxyPath =
    "  use_backend host.{backend} if {{ var(txn.host) -m str {host} }} {{ path,concat(/) -m beg {path}/ }}\n";
constexpr const char* kProxyExactHost = "  acl exact var(txn.host) -m str {}\n";

// A type matches by its beginning, so "text/" would include event streams. HAProxy leaves a response as it is if it is
// partial, encoded or has no-transform. It sets Vary, and makes an ETag weak. A range would be one of the plain text.
// HAProxy 2.6 would keep back the end of each piece of a streamed response.
constexpr const char* kProxyCompression = R"(  .if version_atleast(3.2)
  compression algo gzip
  compression type text/html text/plain text/css text/javascript text/xml text/csv text/markdown image/svg+xml
  compression type application/json application/ld+json application/manifest+json application/javascript
  compression type application/xml application/xhtml+xml application/rss+xml application/atom+xml
  compression minsize-res 1024
  http-response del-header accept-ranges if { res.comp }
  .endif
)";

// The program behind it may resolve "..", also after it has decoded the path once or twice, or takes \ for a slash.
// An invalid escape, a NUL or an overlong form of UTF-8 may hide one. Some programs take these headers for the path.
constexpr const char* kProxyPathRules = R"(  http-request deny deny_status 400 unless { path,url_dec -m found }
  http-request deny deny_status 400 if { path -m reg -i %(25)*(00|c0|c1|e0%(25)*80|u[0-9a-f]{4}) }
  acl leaves path,url_dec -m reg -i '([/\\]|%(25)*(2f|5c))(\.|%(25)*2e){2,}([^a-z0-9_.-]|$)'
  http-request deny deny_status 400 if leaves
  http-request del-header x-original-url
  http-request del-header x-rewrite-url
)";

// The load balancer appends the address that it has seen. req.hdr() would let an open quote hide that comma.
constexpr const char* kProxyAllowed = "  acl allowed \"req.fhdr(x-forwarded-for),word(-1,', ')\" -m ip {}\n";
constexpr const char* kProxyAllowRule = "  http-request deny unless allowed { req.fhdr_cnt(x-forwarded-for) eq 1 }\n";

// Any user's name will do. The program does not get the password, and so a held request no longer has it.
constexpr const char* kProxyPassword = R"(  http-after-response set-header X-Robots-Tag "noindex, nofollow"
  acl has_password http_auth_pass,hmac(sha256,{salt}),hex,lower -m str {hash}
  http-request auth realm {realm} unless has_password || {{ so_name predecessor }}
  http-request del-header authorization
)";

// A Host header can't name the backend of a path, because it is cut at its first colon.
std::string backend_name(std::string route_name) {
  std::ranges::replace(route_name, '/', ':');
  return proxy_host(std::move(route_name));
}

std::string hold_socket(int turn) {
  return fmt::format("127.0.0.1:{}", kProxyHealthPort + 1 + turn);
}

// Returns the text as one word of HAProxy's configuration, in which no character has a meaning.
std::string proxy_word(const std::string& text) {
  std::string word;
  for (const unsigned char each : text) {
    if (each != 0)
      word += std::isalnum(each) != 0 ? std::string(1, static_cast<char>(each)) : fmt::format("\\x{:02x}", each);
  }
  return word.empty() ? "\\x20" : word;
}

std::string guard_text(const std::string& app, const RouteGuard& guard) {
  if (guard == RouteGuard()) return "  http-request deny\n";
  std::string text;
  for (const std::string& block : guard.allow) text += fmt::format(kProxyAllowed, block);
  if (!guard.allow.empty()) text += kProxyAllowRule;
  if (const std::vector<std::string> parts = split(guard.password, ':'); parts.size() == 2)
    text += fmt::format(kProxyPassword, fmt::arg("realm", app), fmt::arg("salt", base64_encode(parts[0])),
                        fmt::arg("hash", parts[1]));
  return text;
}

// The same program may serve a private path, and the route above it. That one must get no other spelling of the path.
std::string private_paths_text(const std::string& name, const Routes& routes) {
  std::string text;
  for (auto inner = routes.lower_bound(name + "/"); inner != routes.end() && inner->first.starts_with(name + "/");
       ++inner) {
    if (!inner->second.guard) continue;
    std::string pattern;
    for (const char each : inner->first.substr(inner->first.find('/')))
      pattern += each == '/' ? R"((;[^/]*)?([/\\]+\.)*[/\\]+)" : each == '.' ? R"(\.)" : std::string(1, each);
    text += fmt::format("  http-request deny deny_status 400 if {{ path,url_dec -m reg -i '^{}([^a-z0-9_.-]|$)' }}\n",
                        pattern);
  }
  return text;
}

std::string backend_text(const std::string& name, const ProxyConfig& config) {
  const Routes& routes = config.routes;
  const Route& route = routes.at(name);
  if (!route.redirect.empty()) return fmt::format(kProxyRedirect, backend_name(name), route.app, route.redirect);
  std::string text = fmt::format(kProxyBackend, backend_name(name), route.app);
  const std::string private_paths = private_paths_text(name, routes);
  if (name != compose::host_part(name) || !private_paths.empty()) text += kProxyPathRules + private_paths;
  if (route.guard) text += guard_text(route.app, *route.guard);
  if (route.maintenance)
    text += fmt::format(kProxyMaintenance,
                        proxy_word(route.maintenance->empty() ? kPlainMaintenancePage : *route.maintenance));
  if (route.compresses) text += kProxyCompression;
  if (route.timeout > 0) text += fmt::format("  timeout server {0}s\n  timeout tunnel {0}s\n", route.timeout);
  if (!route.has_service()) return text;  // it has no guard, and a successor trusts the requests that it holds
  text += fmt::format(kProxyHold, fmt::arg("server", kHoldServer), fmt::arg("socket", hold_socket(config.turn)),
                      fmt::arg("state", config.held.contains(name) ? "" : " disabled"));
  for (const auto& [service, port] : route.ports)
    text += fmt::format(
        kProxyServers, fmt::arg("service", service), fmt::arg("options", "resolve-prefer ipv4 init-addr none"),
        fmt::arg("tasks", fmt::format("tasks.{}_{}.{}:{}", route.app, service, proxy_network(route.app), port)));
  return text;
}

std::string resolvers_text(const char* name, const char* interval, const char* hold) {
  return fmt::format(kProxyResolvers, fmt::arg("name", name), fmt::arg("interval", interval), fmt::arg("hold", hold));
}

std::string proxy_text(const ProxyConfig& config, const std::string& id) {
  std::string servers, exact, paths, backends;
  for (const auto& [name, route] : config.routes) {
    if (route.has_service()) servers += fmt::format("{}=%[connslots({}),neg] ", name, proxy_backend(name));
    if (!compose::is_wildcard(name)) exact += fmt::format(kProxyExactHost, compose::host_part(name));
    backends += backend_text(name, config);
  }
  // The longer of two paths comes first.
  for (const auto& [name, route] : std::views::reverse(config.routes)) {
    const std::string host = compose::host_part(name);
    if (host != name)
      paths += fmt::format(kProxyPath, fmt::arg("backend", backend_name(name)), fmt::arg("host", proxy_host(host)),
                           fmt::arg("path", name.substr(host.size())));
  }
  // Docker's DNS is there once the container has joined a network.
  const bool checks_docker = config.is_ready && !proxy_networks(config.routes).empty();
  if (checks_docker) backends += kProxyDockerBackend;
  const std::string resolvers = resolvers_text("docker", "500ms", "0s") + resolvers_text("lingering", "1s", "3s");
  return fmt::format(kProxySections, fmt::arg("resolvers", resolvers), fmt::arg("servers", servers),
                     fmt::arg("servers_path", kProxyServersPath), fmt::arg("port", kProxyPort), fmt::arg("id", id),
                     fmt::arg("health_port", kProxyHealthPort), fmt::arg("status", config.is_ready ? 200 : 503),
                     fmt::arg("paths", paths), fmt::arg("exact", exact), fmt::arg("admin_socket", kProxyAdminSocket),
                     fmt::arg("docker_check", checks_docker ? fmt::format(kProxyDockerRule, id) : ""),
                     fmt::arg("predecessor", hold_socket(1 - config.turn))) +
         backends;
}

}  // namespace

void ProxyConfig::follow(const std::string& predecessor) {
  turn = predecessor.find("bind " + hold_socket(1)) == std::string::npos ? 0 : 1;
}

std::string ProxyConfig::id() const {
  return hex_encode(sha256(proxy_text({routes, is_ready}, "")).substr(0, 8));
}

std::string proxy_backend(const std::string& route) {
  return "host." + backend_name(route);
}

std::string proxy_host(std::string name) {
  if (compose::is_wildcard(name)) name[0] = '_';
  return name;
}

std::set<std::string> hosts_without_servers(const std::string& response) {
  std::set<std::string> hosts;
  for (const std::string& entry : split(response, ' ')) {
    if (entry.ends_with("=0") || entry.find("=-") != std::string::npos) hosts.insert(entry.substr(0, entry.find('=')));
  }
  return hosts;
}

std::string ProxyConfig::text() const {
  return proxy_text(*this, id());
}

}  // namespace terrace::node
