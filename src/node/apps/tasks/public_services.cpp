#include "node/apps/tasks/public_services.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/duration.h"
#include "base/json_fields.h"
#include "compose/https_label.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/tasks/service_labels.h"
#include "node/repair/volume_watch.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kUpdateStartDelay = std::chrono::seconds(5);  // Docker starts an update shortly after accepting it

std::vector<compose::PublicHost> hosts_in(const Json& labels) {
  Result<std::vector<compose::PublicHost>> hosts = compose::parse_https_label(text_at(labels, compose::kHttpsLabel));
  return hosts.ok() ? std::move(*hosts) : std::vector<compose::PublicHost>();
}

std::vector<std::string> redirects_in(const Json& labels) {
  if (hosts_in(labels).empty()) return {};
  return compose::parse_redirect_label(text_at(labels, compose::kRedirectLabel)).value_or({});
}

// Returns the hosts without their paths, also those that redirect.
std::set<std::string> host_names_in(const Json& labels) {
  std::set<std::string> names;
  for (const compose::PublicHost& host : hosts_in(labels)) names.insert(compose::host_part(host.name));
  for (const std::string& host : redirects_in(labels)) names.insert(host);
  return names;
}

// In seconds; 0 without the label.
uint64_t route_timeout_in(const Json& labels) {
  const Duration timeout = parse_duration(text_at(labels, compose::kHttpsTimeoutLabel)).value_or(Duration{0});
  return static_cast<uint64_t>(std::max<int64_t>(whole_seconds(timeout), 0));
}

bool is_public(const Json& service) {
  return spec_labels(service).contains(kDeployLabel) && spec_labels(service).contains(compose::kHttpsLabel);
}

// Returns whether a forced update would start a task on one of the nodes that stay, before it stops one.
bool can_move(const Json& service, const std::vector<const Json*>& staying) {
  const std::string update = text_at(object_at(service, "UpdateStatus"), "State");
  return object_at(object_at(service, "Spec"), "Mode").contains("Replicated") && update != "paused" &&
         restarts_unnoticed(service) &&
         std::ranges::any_of(staying, [&](const Json* node) { return allows(service, *node); });
}

// Where the tasks of a service are.
struct Spread {
  std::set<std::string> leaving;  // nodes with a running task
  bool runs_elsewhere = false;
  bool starts_elsewhere = false;
};

}  // namespace

bool restarts_unnoticed(const Json& service) {
  const Json& spec = object_at(service, "Spec");
  return text_at(object_at(spec, "UpdateConfig"), "Order") == "start-first" &&
         data_mounts(object_at(spec, "TaskTemplate")).empty();
}

Routes routes_of(const Json& services) {
  std::multimap<Duration, const Json*> by_age;
  for (const Json& service : services) {
    if (is_public(service)) by_age.emplace(aws::timestamp_at(service, "CreatedAt"), &service);
  }
  Routes routes;
  std::map<std::string, std::string> owners;  // by host
  for (const auto& [created, service] : by_age) {
    const Json& labels = spec_labels(*service);
    const std::string app = text_at(labels, kStackLabel);
    const auto owns = [&](const std::string& name) {
      return owners.emplace(compose::host_part(name), app).first->second == app;
    };
    const std::vector<compose::PublicHost> hosts = hosts_in(labels);
    for (const compose::PublicHost& host : hosts) {
      if (!owns(host.name)) continue;
      Route& route = routes[host.name];
      route.ports[name_in_stack(*service)] = host.port;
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
    const Json& labels = object_at(object_at(service, "deploy"), "labels");
    return labels.contains(compose::kRedirectLabel) || labels.contains(compose::kHttpsTimeoutLabel) ||
           text_at(labels, compose::kHttpsLabel).find('/') != std::string::npos;
  });
}

Status<AppProblem> check_certificate(const Composition& composition, const HttpsSettings& https) {
  const uint64_t idle_timeout = https.idle_timeout.value_or(60);
  for (const auto& [name, service] : object_at(composition.document, "services").items()) {
    const Json& labels = object_at(object_at(service, "deploy"), "labels");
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
    for (const std::string& host : host_names_in(object_at(object_at(service, "deploy"), "labels"))) {
      const auto owner = owners.find(host);
      if (owner != owners.end() && owner->second != app)
        return Failure{AppProblem{fmt::format("{} can't have the host {}", name, host),
                                  fmt::format("The application {} has it. Use another host.", owner->second)}};
    }
  }
  return {};
}

HandoverStep next_handover_step(const DockerView& docker, const std::set<std::string>& leaving, Duration now) {
  std::vector<const Json*> staying;
  std::set<std::string> staying_ids;
  std::set<std::string> schedulable;
  for (const Json& node : docker.nodes) {
    if (!is_schedulable(node)) continue;
    const std::string id = text_at(node, "ID");
    schedulable.insert(id);
    if (leaving.contains(id)) continue;
    staying.push_back(&node);
    staying_ids.insert(id);
  }
  std::map<std::string, Spread> spreads;  // by service
  for (const Json& task : docker.tasks) {
    if (!should_run(task)) continue;
    Spread& spread = spreads[text_at(task, "ServiceID")];
    const std::string node = text_at(task, "NodeID");
    const bool is_running = task_state(task) == "running";
    if (is_running && leaving.contains(node)) spread.leaving.insert(node);
    if (staying_ids.contains(node)) (is_running ? spread.runs_elsewhere : spread.starts_elsewhere) = true;
  }
  HandoverStep step;
  for (const Json& service : docker.services) {
    const Spread& spread = spreads[text_at(service, "ID")];
    if (!is_public(service) || spread.leaving.empty() || spread.runs_elsewhere || !can_move(service, staying)) continue;
    step.paused.insert(spread.leaving.begin(), spread.leaving.end());
    const bool is_updating = text_at(object_at(service, "UpdateStatus"), "State") == "updating" ||
                             now - aws::timestamp_at(service, "UpdatedAt") < kUpdateStartDelay;
    // Until then, a new task could start on a leaving node.
    const bool is_paused = std::ranges::none_of(leaving, [&](const auto& node) { return schedulable.contains(node); });
    if (is_paused && !is_updating && !spread.starts_elsewhere) step.moved.push_back(service);
  }
  return step;
}

}  // namespace terrace::node
