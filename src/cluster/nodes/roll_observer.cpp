#include "cluster/nodes/roll_observer.h"

#include <algorithm>

#include "cluster/nodes/handover_step.h"
#include "docker/task_spec.h"

namespace terrace::cluster {

namespace {

// Returns why the registry may be out of date, or an empty string.
std::string registry_problem(const HealthFacts& facts) {
  if (has_recent_etcd_report(facts)) return {};
  if (facts.etcd) return "no leader of etcd has reported since " + facts.etcd->time;
  // A new cluster's leader publishes the registry before its first report.
  if (facts.machines_stored_s && facts.now_s - *facts.machines_stored_s <= kReportTimeout_s) return {};
  return "the etcd nodes have not reported yet";
}

void set_members(RollView& view, const HealthFacts& facts) {
  view.voters.emplace();
  view.members.clear();
  if (!facts.etcd || !has_recent_etcd_report(facts)) return;
  for (const MemberReport& each : facts.etcd->members) {
    if (each.member.learner) continue;
    view.members.push_back(each.member.name);
    if (each.member.healthy) view.voters->push_back(each.member.name);
  }
}

// Returns whether the disk's data has left a node, or is about to, and has not reached another.
bool is_awaited(const RollView& view, const RollFacts& facts, const KeptDisk& disk) {
  const std::string& id = disk.place.name;
  if (disk.state == DiskState::kMoving || disk.former != Place()) return true;
  const bool is_asked = std::ranges::count(view.asked, id) > 0;
  if (disk.state == DiskState::kWaiting) return is_asked || !disk.needs_operator;
  const bool goes = is_asked || (std::ranges::count(view.group.nodes, id, &Node::id) > 0 && !is_staying(view, id));
  if (disk.state != DiskState::kKept || !disk.is_protected || !goes) return false;
  const auto is_on_it = [&](const VolumeReport& each) { return each.instance == id && !each.is_lost; };
  return !facts.apps || !facts.apps->data || std::ranges::any_of(facts.apps->data->volumes, is_on_it);
}

void set_disks(RollView& view, const RollFacts& facts) {
  view.without_disk.clear();
  view.in_handover.clear();
  view.awaited_disk.clear();
  for (const Node& node : view.group.nodes) {
    const auto order = facts.disks.orders.find(node.id);
    if (facts.disks.is_in_handover(node.id)) {
      view.in_handover.insert(node.id);
    } else if (order != facts.disks.orders.end() && order->second.volume.empty()) {
      view.without_disk.insert(node.id);
    }
  }
  for (const KeptDisk& disk : facts.disks.disks) {
    if (disk.role == view.group.role && is_awaited(view, facts, disk)) view.awaited_disk = disk_wait_text(disk);
  }
}

}  // namespace

void RollObserver::update(RollView& view, const RollFacts& facts) {
  view.group = facts.group;
  view.config_changed_s = facts.configurations.empty() ? 0 : facts.configurations[0].changed_s;
  view.configured = facts.configured;
  view.routed = facts.routed;
  view.unknown.clear();
  update_applications(view, facts);
  set_disks(view, facts);
  view.stages = node_stages(facts.reports);
  has_seen_report_ = has_seen_report_ || !facts.etcd_data.is_blank;
  view.expects_reports = has_seen_report_ || !facts.is_emulated;
  if (const std::string problem = registry_problem(facts.reports); !problem.empty()) view.unknown = problem;
  if (!view.expects_reports) view.unknown.clear();
  if (facts.group.role != "etcd") return;
  set_members(view, facts.reports);
  view.without_data = facts.etcd_data.empty_nodes;
}

void RollObserver::update_applications(RollView& view, const RollFacts& facts) {
  view.short_of_tasks.clear();
  view.with_tasks.clear();
  view.prepared.reset();
  view.with_runs.clear();
  view.stopping.clear();
  if (!facts.apps) return;
  const AppsReport& report = *facts.apps;
  const bool is_recent = is_recent_report(report.time, std::chrono::seconds(facts.reports.now_s));
  const auto had_tasks = [&](const Node& node) { return std::ranges::count(report.instances, node.id) > 0; };
  if (is_recent) {
    view.prepared = report.prepared;
    view.with_tasks = report.instances;
  } else if (facts.reports.wants_containers && std::ranges::any_of(view.group.nodes, had_tasks)) {
    // Without a leader, no task moves to a new node.
    view.unknown = "no leader of the swarm has reported since " + report.time;
  }
  for (const AppReport& app : report.applications) {
    for (const Run& run : app.runs.value_or(std::vector<Run>())) {
      if (is_recent && run.is_active()) view.with_runs[run.instance] = run.service + " of " + app.name;
    }
    for (const StoppingTask& task : app.stopping) {
      if (is_recent && task.grace > kUsualStopGrace) view.stopping[task.instance] = app.name + "'s " + task.text();
    }
    const uint64_t before = tasks_before_.emplace(app.name, app.running()).first->second;
    if (app.running() < std::min(before, app.desired())) view.short_of_tasks.push_back(app.name);
  }
}

}  // namespace terrace::cluster
