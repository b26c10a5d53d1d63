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
#include "compose/stack/stack.h"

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
  AccessChecks(Project& project, std::string proxies, Budget& budget)
      : project_(project), proxies_(std::move(proxies)), budget_(budget) {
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
    check_own_proxy(name, service, is_meant);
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
        "auth|^secured?$|sso|oidc|login|password|(?:allow|white)-?list|"
        "(?:^|[_-])(?:lan|local|internal|private|vpn)(?:$|[_-]|only)");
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
                            R"(traefik\.(?:[^.]+\.)?frontend\.(?:auth|whitelist).*|swag_auth|)"
                            R"(caddy(?:_\d+)?\..*(?:basic_?auth|forward_auth|remote_ip|client_ip).*)");
    static const RE2 kOfRouter(R"(traefik\.\w+\.routers\.[^.]+\.middlewares|caddy(?:_\d+)?\.import)");
    static const RE2 kOfRule(R"(caddy(?:_\d+)?\..*|traefik\..*\.rule)");
    static const RE2 kMatcher(R"(\b(?:remote|client)_ip\s|\bClientIP\()");
    for (const auto& [label, value] : all_labels(service)) {
      const std::string plain = ascii_lower(label);
      if (RE2::FullMatch(plain, kGuard) || (RE2::FullMatch(plain, kOfRouter) && has_guard(value)) ||
          (RE2::FullMatch(plain, kOfRule) && RE2::PartialMatch(value, kMatcher)))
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

  ProxyFiles shipped_files(const Json& service, const RE2& paths) const {
    static const RE2 kUnused(R"(\.(?:bak|orig|old|example|sample|disabled)$|^/(?:usr/share/nginx/html|var/www)/)");
    ProxyFiles files;
    for (const Json& entry : list_at(service, "configs")) {
      const std::string target = text_at(entry, "target");
      const auto config = project_.configs.find(text_at(entry, "source"));
      if (config != project_.configs.end() && RE2::PartialMatch(target, paths) && !RE2::PartialMatch(target, kUnused))
        files[target] = config->second;
    }
    return files;
  }

  void check_own_proxy(const std::string& name, const Json& service, bool is_meant) {
    static const RE2 kOfCaddy(R"((?i)caddyfile|\.caddy$|^/etc/caddy/)");
    static const RE2 kOfNginx(R"(^/(?:etc|usr/local)/(?:nginx|openresty|angie)/|\.conf(?:\.\w+)?$)");
    ProxySetting setting{proxies_, {}};
    for (const PublicHost& host : hosts_of(service)) setting.ports.insert(host.port);
    const auto report = [&](const ProxyFaults& faults, const std::string& for_scheme, const std::string& for_rule) {
      if (faults.drops_scheme)
        project_.warnings.add({Weight::kBreaks,
                               "{who} {tells|tell} the services behind {it|them} that each request is plain HTTP, so "
                               "one that enforces HTTPS redirects for ever. {what}."},
                              {name, {for_scheme}});
      if (is_meant || !faults.open_rule) return;
      const OpenRule& rule = *faults.open_rule;
      project_.problems.add(
          {fmt::format("An access rule of {} would admit everybody", name),
           fmt::format("Each request comes from the cluster's proxy, in {}, so \"{}\" in {} does not see the client. "
                       "{}{}. {}",
                       proxies_, rule.text, rule.file, for_rule,
                       rule.asks_for_peer ? ". Write client_ip for remote_ip" : "", open_advice(name))});
    };
    report(read_nginx_files(shipped_files(service, kOfNginx), setting, budget_),
           "Set X-Forwarded-Proto to $http_x_forwarded_proto in its proxy_set_header",
           fmt::format("Give each server \"set_real_ip_from {}; real_ip_header X-Forwarded-For;\", and no other "
                       "real_ip_header",
                       proxies_));
    const std::string trust = fmt::format(
        "In the Caddyfile's global options, give \"servers\" both \"trusted_proxies static {}\" and "
        "\"trusted_proxies_strict\", and no client_ip_headers",
        proxies_);
    report(read_caddy_files(shipped_files(service, kOfCaddy), setting, budget_), trust, trust);
  }

  struct Middleware {
    bool is_guard = false;
    std::string chain;  // other middlewares
  };

  Project& project_;
  const std::string proxies_;
  std::map<std::string, Middleware> middlewares_;
  std::map<std::string, std::string> private_routes_;  // their services
  Budget& budget_;
};

}  // namespace

void check_access(Project& project, const ProjectOptions& options, Budget& budget) {
  AccessChecks checks(project, options.container_network.empty() ? kUsualContainerNetwork : options.container_network,
                      budget);
  for_each_service(project, std::bind_front(&AccessChecks::check, &checks));
}

}  // namespace terrace::compose
