#include "node/apps/tasks/public_services.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/timestamp.h"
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
  for (const auto& [created, service] : by_age) {
    const std::string app = text_at(spec_labels(*service), kStackLabel);
    for (const compose::PublicHost& host : hosts_in(spec_labels(*service))) {
      Route& route = routes.try_emplace(host.name, Route{app, {}}).first->second;
      if (route.app == app) route.ports[name_in_stack(*service)] = host.port;
    }
  }
  return routes;
}

bool has_public_services(const Composition& composition) {
  return std::ranges::any_of(object_at(composition.document, "services"), [](const Json& service) {
    return object_at(object_at(service, "deploy"), "labels").contains(compose::kHttpsLabel);
  });
}

bool is_in_certificate(const std::string& host, const std::string& domain) {
  return !domain.empty() && (host == domain || host.substr(host.find('.') + 1) == domain);
}

Status<AppProblem> check_certificate(const Composition& composition, const std::string& domain) {
  for (const auto& [name, service] : object_at(composition.document, "services").items()) {
    for (const compose::PublicHost& host : hosts_in(object_at(object_at(service, "deploy"), "labels"))) {
      if (domain.empty())
        return Failure{
            AppProblem{fmt::format("{} is public, and the cluster has no HTTPS", name),
                       "Set domain and public_https = true in cluster.tfvars, and run \"terrace up https\"."}};
      if (!is_in_certificate(host.name, domain))
        return Failure{AppProblem{fmt::format("{} can't have the host {}", name, host.name),
                                  fmt::format("The certificate is for {0} and *.{0}. Use one of these.", domain)}};
    }
    const std::set<int> published = published_ports(service, "tcp");
    for (const int port : {kProxyPort, kProxyHealthPort}) {
      if (!domain.empty() && published.contains(port))
        return Failure{AppProblem{fmt::format("{} can't publish port {}/tcp", name, port),
                                  "The workers use it for HTTPS. Publish another port; the container's can stay."}};
    }
  }
  return {};
}

Status<AppProblem> check_hosts_are_free(const std::string& app, const Composition& composition,
                                        const std::map<std::string, std::string>& owners) {
  for (const auto& [name, service] : object_at(composition.document, "services").items()) {
    for (const compose::PublicHost& host : hosts_in(object_at(object_at(service, "deploy"), "labels"))) {
      const auto owner = owners.find(host.name);
      if (owner != owners.end() && owner->second != app)
        return Failure{AppProblem{fmt::format("{} can't have the host {}", name, host.name),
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
