// Refuses a public service that its project has guarded in a way that does not hold in the cluster.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/https_label.h"
#include "compose/proxy_files.h"
#include "compose/stack.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

// Other proxies read the labels of containers or of services.
std::map<std::string, std::string> all_labels(const Json& service) {
  std::map<std::string, std::string> labels;
  for (const Json* each : {&object_at(service, "labels"), &deploy_labels(service)}) {
    for (const auto& [name, value] : each->items()) labels[name] = text_at(*each, name.c_str());
  }
  return labels;
}

std::vector<PublicHost> hosts_of(const Json& service) {
  return parse_https_label(text_at(deploy_labels(service), kHttpsLabel)).value_or({});
}

bool is_guarded(const Json& service) {
  return !trim(text_at(deploy_labels(service), kPasswordLabel)).empty() ||
         !trim(text_at(deploy_labels(service), kAllowLabel)).empty();
}

std::string open_advice(const std::string& name) {
  return fmt::format("If that is meant, give {} the label {}: \"true\" under \"deploy\".", name, kOpenLabel);
}

class AccessChecks {
 public:
  AccessChecks(Project& project, std::string proxies) : project_(project), proxies_(std::move(proxies)) {
    for (const auto& [name, service] : project.document["services"].items()) {
      add_middlewares(service);
      for (const PublicHost& host : is_guarded(service) ? hosts_of(service) : std::vector<PublicHost>())
        private_routes_[host.name] = name;
    }
  }

  void check(const std::string& name, const Json& service) {
    const std::vector<PublicHost> hosts = hosts_of(service);
    if (!deploy_labels(service).contains(kHttpsLabel) && is_guarded(service))
      throw AppProblem{fmt::format("{} has a password or an address list, and no {}", name, kHttpsLabel),
                       "Move those labels to the service that has the host."};
    if (hosts.empty()) return;
    const bool is_meant = text_at(deploy_labels(service), kOpenLabel) == "true";
    if (!is_meant && !is_guarded(service)) {
      project_.problems.attempt([&] { check_labels_of_others(name, service); });
      project_.problems.attempt([&] { check_shared_hosts(name, hosts); });
    }
    for (const bool is_caddy : {false, true}) {
      const ProxyFile files = shipped_files(service, is_caddy);
      warn_of_headers(name, files, is_caddy);
      if (!is_meant) check_rules(name, hosts, files, is_caddy);
    }
  }

 private:
  // Traefik's routers may use the middlewares of any container.
  void add_middlewares(const Json& service) {
    static const RE2 kMiddleware(R"(traefik\.\w+\.middlewares\.([^.]+)\.(\w+).*)");
    for (const auto& [label, value] : all_labels(service)) {
      std::string middleware, kind;
      if (!RE2::FullMatch(ascii_lower(label), kMiddleware, &middleware, &kind)) continue;
      Middleware& known = middlewares_[middleware];
      known.is_guard |= has_word("basicauth digestauth forwardauth ipallowlist ipwhitelist", kind);
      if (kind == "chain") known.chain = value;
    }
  }

  // Of a middleware that is defined elsewhere, only the name tells.
  bool has_guard(const std::string& list) const {
    static const RE2 kGuardName(
        "auth|sso|oidc|login|password|(?:allow|white)-?list|(?:^|[_-])(?:lan|local|internal|private|vpn)(?:$|[_-]|"
        "only)");
    std::set<std::string> seen;
    for (std::vector<std::string> open = split(list, ','); !open.empty();) {
      const std::string name = ascii_lower(trim(open.back().substr(0, open.back().find('@'))));
      open.pop_back();
      if (!seen.insert(name).second) continue;
      const auto known = middlewares_.find(name);
      if (known == middlewares_.end() ? RE2::PartialMatch(name, kGuardName) : known->second.is_guard) return true;
      if (known != middlewares_.end()) std::ranges::copy(split(known->second.chain, ','), std::back_inserter(open));
    }
    return false;
  }

  // Returns a label of Traefik or caddy-docker-proxy, or a variable of nginx-proxy. May be empty. A login service
  // defines a forwardauth for others, so that counts only where a router uses it.
  std::string guard_of_other_proxy(const Json& service) const {
    static const RE2 kGuard(R"(traefik\.\w+\.middlewares\.[^.]+\.(?:(?:basic|digest)auth|ip(?:allow|white)list)\..*|)"
                            R"(traefik\.(?:[^.]+\.)?frontend\.(?:auth|whitelist).*|)"
                            R"(caddy(?:_\d+)?\..*(?:basic_?auth|forward_auth|remote_ip|client_ip).*)");
    static const RE2 kOfRouter(R"(traefik\.\w+\.routers\.[^.]+\.middlewares)");
    static const RE2 kOfCaddy(R"(caddy(?:_\d+)?\..*)"), kMatcher(R"(\b(?:remote|client)_ip\s)");
    for (const auto& [label, value] : all_labels(service)) {
      const std::string plain = ascii_lower(label);
      if (RE2::FullMatch(plain, kGuard) || (RE2::FullMatch(plain, kOfRouter) && has_guard(value)) ||
          (RE2::FullMatch(plain, kOfCaddy) && RE2::PartialMatch(value, kMatcher)))
        return label;
    }
    return text_at(object_at(service, "environment"), "NETWORK_ACCESS") == "internal" ? "NETWORK_ACCESS" : "";
  }

  void check_labels_of_others(const std::string& name, const Json& service) const {
    const std::string guard = guard_of_other_proxy(service);
    if (guard.empty()) return;
    throw AppProblem{
        name + " would be open to everybody",
        fmt::format("Its {}{} is for another proxy, and nothing here enforces it. Under \"deploy\", add the label {}: "
                    "\"secret://KEY\" for a password, or {}: \"203.0.113.0/24\" for a list of addresses. {}",
                    guard, project_.places.of(name, "labels", guard), kPasswordLabel, kAllowLabel, open_advice(name))};
  }

  void check_shared_hosts(const std::string& name, const std::vector<PublicHost>& hosts) const {
    for (const PublicHost& host : hosts) {
      for (size_t end = host.name.find('/'); end != std::string::npos; end = host.name.find('/', end + 1)) {
        const auto owner = private_routes_.find(host.name.substr(0, end));
        if (owner == private_routes_.end()) continue;
        throw AppProblem{host.name + " would be open to everybody",
                         fmt::format("The labels of {} make {} private, but not the paths of {}. Give {} the same "
                                     "labels. {}",
                                     owner->second, owner->first, name, name, open_advice(name))};
      }
    }
  }

  // A setting in one file may hold for the others.
  ProxyFile shipped_files(const Json& service, bool of_caddy) {
    static const RE2 kOfCaddy("(?i)caddyfile|\\.caddy$|^/etc/caddy/");
    static const RE2 kOfNginx(R"(^/(?:etc|usr/local)/(?:nginx|openresty|angie)/|\.conf(?:\.\w+)?$)");
    ProxyFile all;
    for (const Json& entry : list_at(service, "configs")) {
      const std::string target = text_at(entry, "target");
      const auto config = project_.configs.find(text_at(entry, "source"));
      if (config == project_.configs.end() || !RE2::PartialMatch(target, of_caddy ? kOfCaddy : kOfNginx)) continue;
      const auto [known, is_new] = files_.try_emplace({config->first, of_caddy});
      if (is_new) known->second = (of_caddy ? read_caddyfile : read_nginx_file)(config->second, proxies_);
      for (OpenRule rule : known->second.open_rules) {
        rule.text = fmt::format("\"{}\" in its {}", rule.text, target);
        all.open_rules.push_back(std::move(rule));
      }
      all.trusts_proxy |= known->second.trusts_proxy;
      all.reads_last_address |= known->second.reads_last_address;
      all.overwrites_scheme |= known->second.overwrites_scheme;
    }
    return all;
  }

  std::string caddy_edit() const {
    return fmt::format(
        "In the global options of the Caddyfile, add \"trusted_proxies static {}\" and \"trusted_proxies_strict\" "
        "under \"servers\"",
        proxies_);
  }

  void warn_of_headers(const std::string& name, const ProxyFile& files, bool is_caddy) {
    if (files.overwrites_scheme && !(is_caddy && files.trusts_proxy))
      project_.warnings.push_back(fmt::format(
          "{} tells the services behind it that each request is plain HTTP, so one that enforces HTTPS redirects for "
          "ever. {}.",
          name, is_caddy ? caddy_edit() : "Set X-Forwarded-Proto to $http_x_forwarded_proto in its proxy_set_header"));
  }

  void check_rules(const std::string& name, const std::vector<PublicHost>& hosts, const ProxyFile& files,
                   bool is_caddy) const {
    for (const OpenRule& rule : files.open_rules) {
      const auto has_its_port = [&](const PublicHost& host) { return rule.ports.contains(host.port); };
      if (!rule.ports.empty() && std::ranges::none_of(hosts, has_its_port)) continue;
      if (rule.follows_header && files.trusts_proxy && files.reads_last_address) continue;
      const std::string edit =
          is_caddy
              ? caddy_edit() + (rule.follows_header ? "" : ", and write client_ip for remote_ip")
              : fmt::format("Add \"set_real_ip_from {}; real_ip_header X-Forwarded-For;\" to its server", proxies_);
      const bool trusts_client = is_caddy && rule.follows_header && files.trusts_proxy;
      throw AppProblem{fmt::format("An access rule of {} would admit everybody", name),
                       fmt::format("{}, and so passes {}. {}. {}",
                                   trusts_client ? "A client can write any address into X-Forwarded-For"
                                                 : "Each request comes from the cluster's proxy, in " + proxies_,
                                   rule.text, edit, open_advice(name))};
    }
  }

  struct Middleware {
    bool is_guard = false;
    std::string chain;  // other middlewares
  };

  Project& project_;
  const std::string proxies_;
  std::map<std::string, Middleware> middlewares_;
  std::map<std::string, std::string> private_routes_;        // their services
  std::map<std::pair<std::string, bool>, ProxyFile> files_;  // by config, and whether Caddy reads it
};

}  // namespace

void check_access(Project& project, const ProjectOptions& options) {
  AccessChecks checks(project, options.container_network.empty() ? kUsualContainerNetwork : options.container_network);
  for_each_service(project, std::bind_front(&AccessChecks::check, &checks));
}

}  // namespace terrace::compose
