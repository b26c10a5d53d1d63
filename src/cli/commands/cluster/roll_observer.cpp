#include "cli/commands/cluster/roll_observer.h"

#include <algorithm>

#include "aws/objects.h"
#include "cluster/health_facts.h"
#include "cluster/node_changes.h"
#include "node/apps/report.h"
#include "node/etcd/cluster_report.h"
#include "node/swarm/machines.h"

namespace terrace::cli {

RollObserver::Object RollObserver::read(const std::string& key) {
  return context_.loop.run(aws::read_object(access_.aws(), bucket(), key));
}

Diagnostics RollObserver::refresh(cluster::RollView& view) {
  Result<std::vector<cluster::Group>, aws::ApiError> groups =
      context_.loop.run(cluster::read_groups(access_.aws(), access_.values().name, role_));
  if (!groups) return request_failure("Reading the cluster's node groups", groups.error());
  if (groups->empty()) {
    view.group = {};
    return {};
  }
  view.group = std::move((*groups)[0]);
  std::string from = bucket();
  std::string role = role_;
  Result<std::vector<cluster::Configuration>, aws::ApiError> found =
      context_.loop.run(cluster::read_configurations(access_.aws(), from, role));
  if (!found) return request_failure("Reading the configuration of " + role_, found.error());
  configurations_ = std::move(*found);
  view.config_changed_s = configurations_.empty() ? 0 : configurations_[0].changed_s;
  if (Diagnostics failed = read_configured(view); failed.has_errors()) return failed;
  if (role_ == "etcd") return read_etcd(view);
  Diagnostics diagnostics = read_registry(view);
  if (!diagnostics.has_errors()) diagnostics.append(read_targets(view));
  if (!diagnostics.has_errors()) diagnostics.append(read_applications(view));
  return diagnostics;
}

Diagnostics RollObserver::read_configured(cluster::RollView& view) {
  view.configured.clear();
  const auto is_older = [&](const cluster::Node& node) { return node.launched_s < view.config_changed_s; };
  if (std::ranges::none_of(view.group.nodes, is_older)) return {};
  const Object registry = read(node::kMachinesObject);
  if (!registry) return request_failure("Reading the registry of machines", registry.error());
  const Result<std::vector<node::Machine>, std::string> machines =
      node::parse_machines(registry->has_value() ? (*registry)->body : "");
  if (!machines.ok()) return {};  // no node has registered, or "terrace machines" reports the error
  const Object configuration = read(role_ + "/ignition.json");
  if (!configuration) return request_failure("Reading the configuration of " + role_, configuration.error());
  if (configuration->has_value()) view.configured = cluster::nodes_running(*machines, (*configuration)->body);
  return {};
}

Diagnostics RollObserver::read_etcd(cluster::RollView& view) {
  const Object object = read(node::kStatusObject);
  if (!object) return request_failure("Reading the state of etcd", object.error());
  view.voters.emplace();
  view.members.clear();
  if (!object->has_value()) {
    etcd_problem_ = "the etcd nodes have not reported yet";
    return {};
  }
  const Result<node::ClusterReport, std::string> report = node::parse_cluster_report((*object)->body);
  if (!report.ok()) {
    Diagnostics diagnostics;
    diagnostics.error("The state of etcd cannot be read", report.error());
    return diagnostics;
  }
  etcd_problem_.clear();
  if (!cluster::is_recent_report(report->time, access_.aws())) {
    etcd_problem_ = "no leader of etcd has reported since " + report->time;
    return {};
  }
  for (const node::MemberReport& each : report->members) {
    if (!each.member.learner) view.members.push_back(each.member.name);
    if (each.member.healthy && !each.member.learner) view.voters->push_back(each.member.name);
  }
  return {};
}

Diagnostics RollObserver::read_registry(cluster::RollView& view) {
  const Object object = read(node::kMachinesObject);
  if (!object) return request_failure("Reading the registry of machines", object.error());
  if (!object->has_value()) return {};
  const Result<std::vector<node::Machine>, std::string> machines = node::parse_machines((*object)->body);
  if (!machines.ok()) return {};  // "terrace machines" reports the error
  std::vector<std::string> registered;
  bool knows_group = view.registered.has_value();
  for (const node::Machine& machine : *machines) {
    const auto containers = machine.metadata.find("containers");
    if (containers == machine.metadata.end() || containers->second == "active") registered.push_back(machine.id);
    knows_group = knows_group || std::any_of(view.group.nodes.begin(), view.group.nodes.end(),
                                             [&](const cluster::Node& node) { return node.id == machine.id; });
  }
  if (knows_group) view.registered = std::move(registered);
  return {};
}

Diagnostics RollObserver::read_targets(cluster::RollView& view) {
  const Result<cluster::HttpsTargets, aws::ApiError> targets =
      context_.loop.run(cluster::read_https_targets(access_.aws(), access_.values().name, view.group));
  if (!targets) return request_failure("Reading the targets of the load balancer", targets.error());
  view.routed.reset();
  if (!targets->has_value()) return {};
  view.routed.emplace();
  for (const auto& [instance, health] : **targets) {
    if (health.state == "healthy") view.routed->push_back(instance);
  }
  return {};
}

Diagnostics RollObserver::read_applications(cluster::RollView& view) {
  const Object object = read(node::kAppsStatus);
  if (!object) return request_failure("Reading the state of the applications", object.error());
  view.short_of_tasks.clear();
  view.with_tasks.clear();
  view.with_runs.clear();
  const Result<node::AppsReport, std::string> report =
      node::parse_apps_report(object->has_value() ? (*object)->body : "");
  if (!report.ok()) return {};  // no applications, or "terrace apps" reports the error
  const bool is_recent = cluster::is_recent_report(report->time, access_.aws());
  if (is_recent) view.with_tasks = report->instances;
  for (const node::AppReport& app : report->applications) {
    for (const node::Run& run : app.runs.value_or(std::vector<node::Run>())) {
      if (is_recent && run.is_active()) view.with_runs[run.instance] = run.service + " of " + app.name;
    }
    const uint64_t before = tasks_before_.emplace(app.name, app.running()).first->second;
    if (app.running() < std::min(before, app.desired())) view.short_of_tasks.push_back(app.name);
  }
  return {};
}

Diagnostics RollObserver::read_record(cluster::RollRecord& record) {
  const std::string key = cluster::roll_record_key(role_);
  const Object object = read(key);
  if (!object) return request_failure("Reading " + key, object.error());
  if (object->has_value()) record = cluster::parse_roll_record((*object)->body);
  return {};
}

Diagnostics RollObserver::write_record(const cluster::RollRecord& record) {
  std::string to = bucket();
  std::string key = cluster::roll_record_key(role_);
  std::string text = cluster::to_text(record);
  const Result<std::optional<std::string>, aws::ApiError> written =
      context_.loop.run(aws::write_object(access_.aws(), to, key, text, {{"ContentType", "application/json"}}));
  return written.ok() ? Diagnostics() : request_failure("Writing " + key, written.error());
}

cluster::Launch RollObserver::launch(const cluster::RollView& view) const {
  return {view.group.template_version, configurations_.empty() ? std::string() : configurations_[0].version_id,
          view.group.architecture()};
}

}  // namespace terrace::cli
