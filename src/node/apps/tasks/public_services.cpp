#include "node/apps/tasks/public_services.h"

#include <algorithm>

#include "app/public_hosts.h"
#include "compose/https_label.h"
#include "docker/labels.h"
#include "docker/placement.h"

namespace terrace::node {

namespace {

constexpr Duration kUpdateStartDelay = std::chrono::seconds(5);  // Docker starts an update shortly after accepting it
constexpr Duration kGossipDelay = std::chrono::seconds(5);       // until the other nodes' proxies know a new task

bool is_public(const Service& service) {
  return service.labels.contains(kDeployLabel) && service.labels.contains(compose::kHttpsLabel);
}

RouteGuard guard_in(const Labels& labels) {
  const auto part = [&](const char* label) {
    return labels.contains(label) ? std::optional(labels.at(label)) : std::nullopt;
  };
  return guard_of(part(compose::kPasswordLabel), part(compose::kAllowLabel));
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
      // While a deploy renames a service, the host stays private if either of them is.
      route = {app, route.ports,
               "",  std::min(route_timeout_in(labels), kMaxRouteTimeout),
               {},  is_private(labels) ? guard_in(labels) : route.guard};
      route.compresses = label_text(labels, compose::kCompressLabel) != "false";
    }
    // While a deploy turns a redirect round, the host that has tasks goes first.
    for (const std::string& host : redirects_in(labels)) {
      if (owns(host)) routes.try_emplace(host, Route{app, {}, compose::host_part(hosts.front().name)});
    }
  }
  return routes;
}

void add_lost_routes(const AppRecords& records, Routes& routes) {
  std::map<std::string, std::string> owners;  // by host
  for (const auto& [name, route] : routes) owners[compose::host_part(name)] = route.app;
  for (const auto& [app, record] : records) {
    if (record.phase == AppPhase::kRemoving) continue;
    for (const std::string& name : record.hosts) {
      if (!owners.contains(compose::host_part(name))) routes.try_emplace(name, Route{app, {}});
    }
  }
}

std::set<std::string> vacant_routes(const AppRecords& records, const std::vector<Service>& services) {
  std::set<std::string> names;
  for (const auto& [app, record] : records) {
    const bool has_new_version = record.phase == AppPhase::kDeploying && record.target.version != record.good.version;
    if (has_new_version || record.phase == AppPhase::kRollingBack)
      names.insert(record.hosts.begin(), record.hosts.end());
  }
  if (names.empty()) return names;
  for (const auto& [name, route] : routes_of(services)) names.erase(name);
  return names;
}

void keep_vacant_routes(const std::set<std::string>& vacant, const Routes& announced,
                        const std::vector<Service>& services, Routes& routes) {
  for (const auto& [name, route] : announced) {
    const auto was_routed = [&own = route](const Service& each) {
      return each.app == own.app && own.ports.contains(each.name);
    };
    if (!vacant.contains(name) || !routes.contains(name) || routes.at(name).app != route.app ||
        std::ranges::any_of(services, was_routed))
      continue;
    routes[name] = route;
    routes[name].maintenance.reset();  // the application's request decides that
  }
}

std::set<std::string> held_routes(const std::vector<Service>& services, const std::set<std::string>& apps) {
  std::set<std::string> names;
  for (const Service& service : services) {
    if (!is_public(service) || !apps.contains(service.app) || service.update.order == UpdateOrder::kStartFirst ||
        (service.replicas == 0 && !service.is_global()) || service.labels.contains(kOffLabel))
      continue;
    for (const compose::PublicHost& host : hosts_in(service.labels)) names.insert(host.name);
  }
  return names;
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
