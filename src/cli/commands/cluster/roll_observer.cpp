#include "cli/commands/cluster/roll_observer.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/objects.h"
#include "cluster/edits/node_changes.h"
#include "cluster/emulation.h"
#include "cluster/etcd/etcd_data.h"
#include "cluster/health/health_facts.h"
#include "node/apps/state/report.h"
#include "node/etcd/cluster_report.h"
#include "node/swarm/machines.h"

namespace terrace::cli {

namespace {

Diagnostics unreadable_report(const std::string& detail) {
  Diagnostics diagnostics;
  diagnostics.error("Cannot tell which nodes work", detail);
  return diagnostics;
}

// Returns why the registry may be out of date, or an empty string.
std::string registry_problem(const cluster::HealthFacts& facts) {
  if (cluster::has_recent_etcd_report(facts)) return {};
  if (facts.etcd) return "no leader of etcd has reported since " + visible(facts.etcd->time);
  // A new cluster's leader publishes the registry before its first report.
  if (facts.machines_stored_s && facts.now_s - *facts.machines_stored_s <= cluster::kReportTimeout_s) return {};
  return "the etcd nodes have not reported yet";
}

void set_members(cluster::RollView& view, const cluster::HealthFacts& facts) {
  view.voters.emplace();
  view.members.clear();
  if (!facts.etcd || !cluster::has_recent_etcd_report(facts)) return;
  for (const node::MemberReport& each : facts.etcd->members) {
    if (each.member.learner) continue;
    view.members.push_back(each.member.name);
    if (each.member.healthy) view.voters->push_back(each.member.name);
  }
}

}  // namespace

RollObserver::Object RollObserver::read(const std::string& key) {
  return context_.loop.run(aws::read_object(access_.aws(), bucket(), key));
}

Diagnostics RollObserver::read_group(const std::string& role, std::vector<cluster::Group>& groups) {
  Result<std::vector<cluster::Group>, aws::ApiError> found =
      context_.loop.run(cluster::read_groups(access_.aws(), access_.values().name, role));
  if (!found) return request_failure("Reading the cluster's node groups", found.error());
  if (!found->empty()) groups.push_back(std::move(found->front()));
  return {};
}

Diagnostics RollObserver::refresh(cluster::RollView& view) {
  std::vector<cluster::Group> groups;
  Diagnostics diagnostics = read_group(role_, groups);
  view.group = groups.empty() ? cluster::Group() : groups[0];
  if (groups.empty()) return diagnostics;
  std::string from = bucket();
  std::string role = role_;
  Result<std::vector<cluster::Configuration>, aws::ApiError> found =
      context_.loop.run(cluster::read_configurations(access_.aws(), from, role));
  if (!found) return request_failure("Reading the configuration of " + role_, found.error());
  configurations_ = std::move(*found);
  view.config_changed_s = configurations_.empty() ? 0 : configurations_[0].changed_s;
  view.unknown.clear();
  if (role_ != "etcd") {
    diagnostics = read_group("etcd", groups);
    if (!diagnostics.has_errors()) diagnostics = read_targets(view);
    if (!diagnostics.has_errors()) diagnostics = read_applications(view);
  }
  return diagnostics.has_errors() ? diagnostics : read_stages(view, std::move(groups));
}

Diagnostics RollObserver::read_stages(cluster::RollView& view, std::vector<cluster::Group> groups) {
  const cluster::HealthFacts facts =
      context_.loop.run(cluster::read_node_reports(access_.aws(), access_.values(), bucket(), std::move(groups)));
  if (!facts.unreadable.empty())
    return unreadable_report(fmt::format("A report in s3://{} cannot be read. {}\n\nRun \"terrace status\".", bucket(),
                                         visible(facts.unreadable[0].why)));
  view.stages = cluster::node_stages(facts);
  cluster::EtcdData data;
  if (role_ == "etcd" || !facts.etcd) {
    Result<cluster::EtcdData, aws::ApiError> found =
        context_.loop.run(cluster::read_etcd_data(access_.aws(), bucket(), facts));
    if (!found) return request_failure("Reading the reports of the etcd nodes", found.error());
    data = std::move(*found);
  }
  has_seen_report_ = has_seen_report_ || !data.is_blank;
  view.expects_reports = has_seen_report_ || !cluster::is_emulated(access_.aws());
  if (const std::string problem = registry_problem(facts); !problem.empty()) view.unknown = problem;
  if (!view.expects_reports) view.unknown.clear();
  if (role_ == "etcd") {
    set_members(view, facts);
    view.without_data = std::move(data.empty_nodes);
  }
  return read_configured(view, facts);
}

Diagnostics RollObserver::read_configured(cluster::RollView& view, const cluster::HealthFacts& facts) {
  view.configured.clear();
  const auto is_older = [&](const cluster::Node& node) { return node.launched_s < view.config_changed_s; };
  if (facts.machines.empty() || std::ranges::none_of(view.group.nodes, is_older)) return {};
  const Object configuration = read(role_ + "/ignition.json");
  if (!configuration) return request_failure("Reading the configuration of " + role_, configuration.error());
  if (configuration->has_value()) view.configured = cluster::nodes_running(facts.machines, (*configuration)->body);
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
  view.prepared.reset();
  view.with_runs.clear();
  if (!object->has_value()) return {};
  const Result<node::AppsReport, std::string> report = node::parse_apps_report((*object)->body);
  if (!report.ok())
    return unreadable_report(fmt::format(
        "s3://{}/{} is damaged: {}. Restore its previous version, or wait until the swarm's leader writes it again.",
        bucket(), node::kAppsStatus, visible(report.error())));
  const bool is_recent = cluster::is_recent_report(report->time, access_.aws());
  const auto had_tasks = [&](const cluster::Node& node) { return std::ranges::count(report->instances, node.id) > 0; };
  if (is_recent) view.prepared = report->prepared;
  // Without a leader, no task moves to a new node.
  if (is_recent)
    view.with_tasks = report->instances;
  else if (!access_.values().text("container_network").empty() && std::ranges::any_of(view.group.nodes, had_tasks))
    view.unknown = "no leader of the swarm has reported since " + visible(report->time);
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
  std::string key = cluster::roll_record_key(role_);
  Object object = read(key);
  if (object && !object->has_value() && role_ == "etcd") {
    key = node::kRollNoticeObject;  // where earlier releases have it
    object = read(key);
  }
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
