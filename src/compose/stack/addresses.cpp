// Warns of a label terrace.https that no request would get through. It reads signs in the files, so it refuses nothing.
#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/https_label.h"
#include "compose/stack/stack.h"
#include "compose/syntax.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

constexpr int kHttpPort = 80;
constexpr int kFastCgiPort = 9000;

constexpr Cause kPublishedPort = {Weight::kBreaks,
                                  "{who} {gets|get} plain HTTP on port {what}{where}, which is a published port. Give "
                                  "the label the container's port, {also}."};
constexpr Cause kTlsPort = {Weight::kBreaks,
                            "{who} {gets|get} plain HTTP on port {what}{where}, which usually takes only HTTPS. The "
                            "load balancer has the certificate, so name a port for plain HTTP."};
constexpr Cause kFastCgi = {Weight::kBreaks,
                            "{who} {gets|get} plain HTTP on port {what}{where}, where PHP-FPM takes only FastCGI. Put "
                            "the label on the web server in front of it."};
constexpr Cause kUdpPort = {Weight::kBreaks,
                            "{who} {gets|get} plain HTTP on port {what}{where}, which {it publishes|they publish} only "
                            "for UDP. Name the port of its web server."};
constexpr Cause kOtherProtocol = {Weight::kBreaks,
                                  "{who} {gets|get} plain HTTP on port {what}{where}, which is usually for another "
                                  "protocol. Name the port of its web server."};
constexpr Cause kOwnHttps = {
    Weight::kBreaks,
    "{who} {gets|get} plain HTTP on port {what}{where}, but {who} {seems|seem} to do HTTPS {itself|themselves}. If "
    "that port redirects to https://, requests loop for ever. If {it|one} is only a proxy, put the label on the "
    "service behind it. Otherwise make it serve plain HTTP without a redirect{also}."};

bool is_tls_port(int port) {
  return port == 443 || port == 8443 || port == 9443;
}

struct ContainerPorts {
  std::set<int> tcp;
  std::set<int> udp;
  std::map<int, int> targets;  // by the published TCP port

  bool has_tls() const { return targets.contains(443) || tcp.contains(443); }
};

ContainerPorts container_ports(const Json& service) {
  ContainerPorts ports;
  for (const Json& entry : list_at(service, "ports")) {
    const auto target = static_cast<int>(number_at(entry, "target"));
    const std::string protocol = ascii_lower(text_at(entry, "protocol"));
    const bool is_tcp = protocol.empty() || protocol == "tcp";
    (is_tcp ? ports.tcp : ports.udp).insert(target);
    if (const std::optional<PortRange> published = parse_port_range(text_at(entry, "published")); published && is_tcp)
      ports.targets.emplace(published->first, target);
  }
  return ports;
}

std::string without_comments(std::string text) {
  static const RE2 kComment(R"((?m)(^|\s)#.*$)");
  RE2::GlobalReplace(&text, kComment, "");
  return text;
}

bool is_caddyfile(const Json& config) {
  return text_at(config, "target").ends_with("Caddyfile");
}

// Caddy redirects for each site that has a host, but neither "http://" nor port 80.
bool has_automatic_https(const std::string& caddyfile) {
  static const RE2 kSite(R"((?m)^(?:https://\S+|[\w*][\w.*-]*(?::443)?|\{\$\w+(?::[a-z][\w.-]*)?\})(?:,|[ \t]+\{))");
  static const RE2 kOff(R"(auto_https\s+(?:off|disable_redirects))");
  return RE2::PartialMatch(caddyfile, kSite) && !RE2::PartialMatch(caddyfile, kOff);
}

// As nginx, Apache, HAProxy and Traefik write it. One that asks for the first request's protocol does not loop.
bool has_redirect(const std::string& settings) {
  static const RE2 kRedirect(
      R"((?i)(?:return\s+30[1278]|rewrite(?:rule)?\s+\S+|redirect(?:\s+\w+)?\s+/)\s+["']?https://)"
      R"((?:\$|%\{)(?:\{)?(?:host|http_host|server_name)|redirect\s+scheme\s+https|)"
      R"(redirections(?:\.|\W+)entrypoint|reverse-proxy\b.*--from\W+[\w-]+(?:\.[\w-]+)+["\s])");
  static const RE2 kAsks(R"((?i)(?:if|cond|unless)\b.*x.forwarded.proto)");
  return RE2::PartialMatch(settings, kRedirect) && !RE2::PartialMatch(settings, kAsks);
}

class AddressChecks {
 public:
  explicit AddressChecks(Project& project) : project_(project) {}

  void check(const std::string& name, const Json& service) {
    const ContainerPorts ports = container_ports(service);
    // A Caddyfile tells it for certain.
    const bool has_caddyfile = std::ranges::any_of(list_at(service, "configs"), is_caddyfile);
    const bool redirects = redirects_to_https(service) || (ports.has_tls() && !has_caddyfile);
    if (redirects) project_.https_proxies.insert(name);
    const auto hosts = parse_https_label(text_at(deploy_labels(service), kHttpsLabel));
    std::set<int> labelled;
    for (const PublicHost& host : hosts.ok() ? *hosts : std::vector<PublicHost>()) labelled.insert(host.port);
    const int plain = ports.targets.contains(kHttpPort) ? ports.targets.at(kHttpPort) : kHttpPort;
    for (const int port : labelled) {
      const std::string place = project_.places.of(name, "deploy", fmt::format(":{}", port));
      if (const std::optional<Cause> fault = fault_of_port(service, ports, port)) {
        const int target = ports.targets.contains(port) ? ports.targets.at(port) : port;
        project_.warnings.add(*fault, {name, {std::to_string(port)}, place, {std::to_string(target)}});
      } else if (redirects && port == plain) {
        project_.warnings.add(kOwnHttps, {name,
                                          {std::to_string(port)},
                                          place,
                                          ports.has_tls() ? std::vector<std::string>{", and remove its port 443"}
                                                          : std::vector<std::string>()});
      }
    }
    const size_t networks = std::max<size_t>(object_at(service, "networks").size(), 1) + (labelled.empty() ? 0 : 1) +
                            (ports.tcp.empty() ? 0 : 1);
    const bool checks_own_name = !service.contains("hostname") &&
                                 json_text(object_at(service, "healthcheck")).find("//" + name) != std::string::npos;
    if ((networks > 1 || checks_own_name) && may_listen_on_host_name(name, service))
      project_.warnings.add(
          {Weight::kBreaks,
           "{who} may listen only on the address of $HOSTNAME, which may not be the one that is called{where}. "
           "{what}."},
          {name, {kListenEverywhere}, project_.places.of(name, labelled.empty() ? "ports" : "deploy", kHttpsLabel)});
  }

 private:
  bool redirects_to_https(const Json& service) {
    if (has_redirect(json_text(service.value("command", Json())))) return true;
    return std::ranges::any_of(list_at(service, "configs"), [&](const Json& entry) {
      const auto config = project_.configs.find(text_at(entry, "source"));
      if (config == project_.configs.end()) return false;
      const auto [known, is_new] = redirecting_.try_emplace(config->first, false);
      if (!is_new) return known->second;
      const std::string text = without_comments(config->second);
      return known->second = is_caddyfile(entry) ? has_automatic_https(text) : has_redirect(text);
    });
  }

  static std::optional<Cause> fault_of_port(const Json& service, const ContainerPorts& ports, int port) {
    const bool is_exposed = std::ranges::any_of(list_at(service, "expose"), [&](const Json& each) {
      return split(each.get<std::string>() + "/", '/')[0] == std::to_string(port);
    });
    if (ports.targets.contains(port) && !ports.tcp.contains(port) && !is_exposed) return kPublishedPort;
    if (is_tls_port(port)) return kTlsPort;
    if (port == kFastCgiPort && text_at(service, "image").find("fpm") != std::string::npos) return kFastCgi;
    if (ports.udp.contains(port) && !ports.tcp.contains(port) && !is_exposed) return kUdpPort;
    if (is_port_of_other_protocol(port)) return kOtherProtocol;
    return std::nullopt;
  }

  // The standalone server of Next.js does, unless its image sets that variable.
  bool may_listen_on_host_name(const std::string& name, const Json& service) const {
    static const RE2 kOfNext(R"("NEXT(?:AUTH|JS)?_\w+":)");
    static const RE2 kListens(
        R"((?i)\$\{?HOSTNAME\}?:\d|(?:host|bind|listen|addr\w*|-H|-b)\W{1,4}\$\{?HOSTNAME\b|hostname -i)");
    const Json& environment = object_at(service, "environment");
    if (text_at(environment, "HOSTNAME") == "0.0.0.0" || text_at(environment, "HOSTNAME") == "::") return false;
    const auto build = project_.builds.services.find(name);
    const bool is_built = build != project_.builds.services.end();
    const std::string variables = json_text(environment) + (is_built ? json_text(build->second.definition) : "");
    if (is_built && build->second.dockerfile.sets_host_name) return false;
    return RE2::PartialMatch(variables, kOfNext) || (is_built && build->second.dockerfile.has_next_server) ||
           RE2::PartialMatch(
               json_text(Json::array({service.value("entrypoint", Json()), service.value("command", Json())})),
               kListens);
  }

  Project& project_;
  std::map<std::string, bool> redirecting_;  // by config
};

}  // namespace

void check_addresses(Project& project) {
  AddressChecks checks(project);
  for_each_service(project, std::bind_front(&AddressChecks::check, &checks));
}

}  // namespace terrace::compose
