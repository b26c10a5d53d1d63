#include "node/apps/tasks/public_services.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "base/duration.h"
#include "base/json_fields.h"
#include "compose/https_label.h"
#include "node/apps/tasks/placement.h"
#include "node/docker/fields.h"
#include "node/docker/labels.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kUpdateStartDelay = std::chrono::seconds(5);  // Docker starts an update shortly after accepting it
constexpr Duration kGossipDelay = std::chrono::seconds(5);       // until the other nodes' proxies know a new task

std::vector<compose::PublicHost> hosts_in(const Labels& labels) {
  Result<std::vector<compose::PublicHost>> hosts = compose::parse_https_label(label_text(labels, compose::kHttpsLabel));
  return hosts.ok() ? std::move(*hosts) : std::vector<compose::PublicHost>();
}

std::vector<std::string> redirects_in(const Labels& labels) {
  if (hosts_in(labels).empty()) return {};
  return compose::parse_redirect_label(label_text(labels, compose::kRedirectLabel)).value_or({});
}

// Returns the hosts without their paths, also those that redirect.
std::set<std::string> host_names_in(const Labels& labels) {
  std::set<std::string> names;
  for (const compose::PublicHost& host : hosts_in(labels)) names.insert(compose::host_part(host.name));
  for (const std::string& host : redirects_in(labels)) names.insert(host);
  return names;
}

// In seconds; 0 without the label.
uint64_t route_timeout_in(const Labels& labels) {
  const Duration timeout = parse_duration(label_text(labels, compose::kHttpsTimeoutLabel)).value_or(Duration{0});
  return static_cast<uint64_t>(std::max<int64_t>(whole_seconds(timeout), 0));
}

bool is_public(const Service& service) {
  return service.labels.contains(kDeployLabel) && service.labels.contains(compose::kHttpsLabel);
}

// Returns whether a forced update would start a task on one of the nodes that stay, before it stops one.
bool can_move(const Service& service, const std::vector<const SwarmNode*>& staying) {
  return service.is_replicated() && service.update.state != UpdateState::kPaused && restarts_unnoticed(service) &&
         std::ranges::any_of(staying, [&](const SwarmNode* node) { return allows(service, *node); });
}

// Where the tasks of a service are.
struct Spread {
  std::set<std::string> leaving;  // nodes with a running task
  bool runs_elsewhere = false;
  bool starts_elsewhere = false;
};

}  // namespace

bool restarts_unnoticed(const Service& service) {
  return service.update.order == UpdateOrder::kStartFirst && service.task.volumes.empty();
}

Routes routes_of(const std::vector<Service>& services) {
  std::multimap<Duration, const Service*> by_age;
  for (const Service& service : services) {
    if (is_public(service)) by_age.emplace(service.created, &service);
  }
  Routes routes;
  std::map<std::string, std::string> owners;  // by host
  for (const auto& [created, service] : by_age) {
    const Labels& labels = service->labels;
    const std::string& app = service->app;
    const auto owns = [&](const std::string& name) {
      return owners.emplace(compose::host_part(name), app).first->second == app;
    };
    const std::vector<compose::PublicHost> hosts = hosts_in(labels);
    for (const compose::PublicHost& host : hosts) {
      if (!owns(host.name)) continue;
      Route& route = routes[host.name];
      route.ports[service->name] = host.port;
      route = {app, route.ports, "", std::min(route_timeout_in(labels), kMaxRouteTimeout)};
    }
    // While a deploy turns a redirect round, the host that has tasks goes first.
    for (const std::string& host : redirects_in(labels)) {
      if (owns(host)) routes.try_emplace(host, Route{app, {}, compose::host_part(hosts.front().name)});
    }
  }
  return routes;
}

bool has_public_services(const Composition& composition) {
  return std::ranges::any_of(object_at(composition.document, "services"), [](const Json& service) {
    return object_at(object_at(service, "deploy"), "labels").contains(compose::kHttpsLabel);
  });
}

bool has_route_options(const Composition& composition) {
  return std::ranges::any_of(object_at(composition.document, "services"), [](const Json& service) {
    const Labels labels = string_map_at(object_at(service, "deploy"), "labels");
    return labels.contains(compose::kRedirectLabel) || labels.contains(compose::kHttpsTimeoutLabel) ||
           label_text(labels, compose::kHttpsLabel).find('/') != std::string::npos;
  });
}

Status<AppProblem> check_certificate(const Composition& composition, const HttpsSettings& https) {
  const uint64_t idle_timeout = https.idle_timeout.value_or(60);
  for (const auto& [name, service] : object_at(composition.document, "services").items()) {
    const Labels labels = string_map_at(object_at(service, "deploy"), "labels");
    for (const std::string& host : host_names_in(labels)) {
      if (https.domain.empty())
        return Failure{
            AppProblem{fmt::format("{} is public, and the cluster has no HTTPS", name),
                       "Set domain and public_https = true in cluster.tfvars, and run \"terrace up https\"."}};
      if (!https.covers(host))
        return Failure{AppProblem{fmt::format("{} can't have the host {}", name, host),
                                  fmt::format("The certificate is for {}. Use one of these, or add a domain to "
                                              "more_domains in cluster.tfvars.",
                                              https.names_text())}};
      if (route_timeout_in(labels) > idle_timeout)
        return Failure{AppProblem{
            fmt::format("{} can't have a timeout of {} seconds", name, route_timeout_in(labels)),
            fmt::format("The load balancer closes a quiet connection after {} seconds. Raise https_idle_timeout in "
                        "cluster.tfvars, to {} at most, and run \"terrace up https\".",
                        idle_timeout, kMaxRouteTimeout)}};
    }
    const std::set<int> published = published_ports(service, "tcp");
    for (const int port : {kProxyPort, kProxyHealthPort}) {
      if (!https.domain.empty() && published.contains(port))
        return Failure{AppProblem{fmt::format("{} can't publish port {}/tcp", name, port),
                                  "The workers use it for HTTPS. Publish another port; the container's can stay."}};
    }
  }
  return {};
}

Status<AppProblem> check_hosts_are_free(const std::string& app, const Composition& composition,
                                        const std::map<std::string, std::string>& owners) {
  for (const auto& [name, service] : object_at(composition.document, "services").items()) {
    for (const std::string& host : host_names_in(string_map_at(object_at(service, "deploy"), "labels"))) {
      const auto owner = owners.find(host);
      if (owner != owners.end() && owner->second != app)
        return Failure{AppProblem{fmt::format("{} can't have the host {}", name, host),
                                  fmt::format("The application {} has it. Use another host.", owner->second)}};
    }
  }
  return {};
}

HandoverStep next_handover_step(const DockerView& docker, const std::set<std::string>& leaving, Duration now) {
  std::vector<const SwarmNode*> staying;
  std::set<std::string> staying_ids;
  std::set<std::string> schedulable;
  for (const SwarmNode& node : docker.nodes) {
    if (!node.is_schedulable()) continue;
    const std::string& id = node.id;
    schedulable.insert(id);
    if (leaving.contains(id)) continue;
    staying.push_back(&node);
    staying_ids.insert(id);
  }
  std::map<std::string, Spread> spreads;  // by service
  for (const SwarmTask& task : docker.tasks) {
    if (!task.should_run()) continue;
    Spread& spread = spreads[task.service_id];
    const std::string& node = task.node_id;
    const bool is_running = task.state == TaskState::kRunning;
    if (is_running && leaving.contains(node)) spread.leaving.insert(node);
    const bool is_known = is_running && std::chrono::abs(now - task.status_time) >= kGossipDelay;
    if (staying_ids.contains(node)) (is_known ? spread.runs_elsewhere : spread.starts_elsewhere) = true;
  }
  HandoverStep step;
  for (const Service& service : docker.services) {
    const Spread& spread = spreads[service.id];
    if (!is_public(service) || spread.leaving.empty() || spread.runs_elsewhere || !can_move(service, staying)) continue;
    step.paused.insert(spread.leaving.begin(), spread.leaving.end());
    const bool is_updating =
        service.update.state == UpdateState::kUpdating || now - service.updated < kUpdateStartDelay;
    // Until then, a new task could start on a leaving node.
    const bool is_paused = std::ranges::none_of(leaving, [&](const auto& node) { return schedulable.contains(node); });
    if (is_paused && !is_updating && !spread.starts_elsewhere) step.moved.push_back(service);
  }
  return step;
}

}  // namespace terrace::node
