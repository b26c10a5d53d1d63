#include "node/health/verdict.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/text.h"
#include "node/health/health_applications.h"
#include "node/health/health_disks.h"
#include "node/health/health_nodes.h"
#include "node/health/health_restore.h"
#include "node/health/health_updates.h"

namespace terrace::node {

namespace {

using Level = Problem::Level;
using Part = Unreadable::Part;

// Nodes round their clocks' offsets to minutes, so a smaller limit would be noise.
constexpr int64_t kClockLimit_s = 2 * 60;

// An index of the facts, for looking up single nodes.
class Observed {
 public:
  explicit Observed(const ClusterFacts& facts) : facts_(facts) {
    for (const Machine& machine : facts.machines) machines_[machine.id] = &machine;
    if (!facts.swarm) return;
    for (const SwarmProblem& each : facts.swarm->problems) {
      if (each.kind == SwarmProblem::kNodeDown) down_in_swarm_.insert(each.subject);
    }
  }

  const Machine* machine(const std::string& id) const {
    const auto found = machines_.find(id);
    return found == machines_.end() ? nullptr : found->second;
  }

  // Returns when a report was written, by AWS's clock. Neither a copy of an old report nor a clock that is ahead makes
  // it younger. Only etcd's nodes write reports, and the registry shows if their clocks are behind.
  int64_t reported_s(const std::string& time, int64_t stored_s) const {
    const std::optional<Duration> written = aws::parse_timestamp(time);
    if (!written) return 0;
    int64_t behind_s = 0;
    if (const Group* etcd = facts_.group("etcd")) {
      for (const Node& node : etcd->nodes) {
        if (const Machine* each = machine(node.id)) behind_s = std::max(behind_s, -each->clock_ahead_s);
      }
    }
    return std::min(whole_seconds(*written) + behind_s, stored_s);
  }
  int64_t etcd_reported_s() const { return facts_.etcd ? reported_s(facts_.etcd->time, facts_.etcd_stored_s) : 0; }
  int64_t swarm_reported_s() const { return facts_.swarm ? reported_s(facts_.swarm->time, facts_.swarm_stored_s) : 0; }
  bool is_recent(int64_t reported_s) const { return facts_.now_s - reported_s <= kReportTimeout_s; }

  bool is_healthy_voter(const std::string& id) const {
    return facts_.etcd && std::any_of(facts_.etcd->members.begin(), facts_.etcd->members.end(), [&](const auto& each) {
             return each.member.name == id && each.member.healthy && !each.member.learner;
           });
  }

  bool is_down_in_swarm(const std::string& id) const { return down_in_swarm_.contains(id); }

  NodeStage stage(const Node& node) const {
    if (node.lifecycle.starts_with("Pending") || node.state == "pending") return NodeStage::kLaunching;
    if (node.lifecycle.starts_with("Terminat")) return NodeStage::kTerminating;
    if (!node.in_service() || (!node.state.empty() && node.state != "running")) return NodeStage::kFailed;
    const Machine* registered = machine(node.id);
    if (registered == nullptr) return NodeStage::kUnregistered;
    if (node.role == "etcd" && !is_healthy_voter(node.id)) return NodeStage::kJoiningEtcd;
    const auto containers = registered->metadata.find("containers");
    const bool joins = containers != registered->metadata.end() && containers->second != "active";
    return joins || is_down_in_swarm(node.id) ? NodeStage::kJoiningSwarm : NodeStage::kReady;
  }

 private:
  const ClusterFacts& facts_;
  std::map<std::string_view, const Machine*> machines_;
  std::set<std::string_view> down_in_swarm_;
};

std::string console_command(const std::string& id) {
  return "terrace nodes -console " + id;
}

class Judge {
 public:
  explicit Judge(const ClusterFacts& facts) : facts_(facts), observed_(facts) {}

  Verdict run(bool has_groups) {
    for (const Unreadable& each : facts_.unreadable) judge_unreadable(each);
    if (has_groups) {
      etcd_works_ = facts_.has(Part::kEtcd) && judge_etcd();
      for (Problem& each : restore_notices(facts_)) add(std::move(each));
      for (const Group& group : facts_.groups) judge_group(group);
      for (Problem& each : condition_problems(facts_, etcd_works_)) add(std::move(each));
      for (Problem& each : repair_problems(facts_, etcd_works_)) add(std::move(each));
      for (Problem& each : etcd_works_ ? update_problems(facts_) : std::vector<Problem>()) add(std::move(each));
      if (etcd_works_ && facts_.has(Part::kMachines) && facts_.has(Part::kSwarm)) judge_swarm();
    }
    std::erase_if(verdict_.problems, [&](const Problem& each) { return is_part_of_handover(facts_, each); });
    verdict_.add(disk_problems(facts_));
    verdict_.etcd_works = etcd_works_;
    if (etcd_works_ && facts_.has(Part::kMachines))
      sentences_.insert(sentences_.begin() + 1, fmt::format("{} of {} ready.", ready_, count_text(nodes_, "node")));
    verdict_.observed = joined(sentences_, " ");
    return std::move(verdict_);
  }

 private:
  void add(Problem problem) { verdict_.problems.push_back(std::move(problem)); }
  std::string ago(int64_t then_s) const { return age_text(then_s, facts_.now_s) + " ago"; }

  void judge_unreadable(const Unreadable& each) {
    static const std::map<Part, std::pair<HealthArea, const char*>> kParts = {
        {Part::kGroups, {HealthArea::kEtcd, "The node groups"}},
        {Part::kActivities, {HealthArea::kUpkeep, "The groups' launches"}},
        {Part::kEtcd, {HealthArea::kEtcd, "The report of etcd"}},
        {Part::kMachines, {HealthArea::kNodes, "The registry of machines"}},
        {Part::kSwarm, {HealthArea::kSwarm, "The report of the swarm"}},
        {Part::kSnapshots, {HealthArea::kEtcdUpkeep, "The snapshots"}},
        {Part::kCa, {HealthArea::kEtcdUpkeep, "The published CA"}},
        {Part::kImages, {HealthArea::kUpkeep, "The nodes' images"}},
        {Part::kConditions, {HealthArea::kEtcdUpkeep, "The problem reports of the etcd nodes"}},
        {Part::kRepairs, {HealthArea::kUpkeep, "The auto-repair record"}},
        {Part::kAlarms, {HealthArea::kUpkeep, "The subscriptions of the alarms"}},
        {Part::kHttps, {HealthArea::kApplications, "The targets of the load balancer"}},
        {Part::kCertificates, {HealthArea::kUpkeep, "The stored certificates"}},
        {Part::kDisks, {HealthArea::kApplications, "The record of the kept disks"}},
        {Part::kEbs, {HealthArea::kUpkeep, "The cluster's disks and snapshots in EC2"}},
        {Part::kRecords, {HealthArea::kUpkeep, "An object in the bucket"}}};
    const auto& [area, name] = kParts.at(each.part);
    add({Level::kUnknown, area, "unreadable", fmt::format("{} cannot be read", name), each.why,
         each.is_denied ? "terrace permissions -read-only" : "terrace status"});
  }

  // ---- etcd -----------------------------------------------------------------------------------------------------

  // Returns whether etcd was seen to have a quorum.
  bool judge_etcd() {
    const Group* group = facts_.group("etcd");
    if (group == nullptr) {
      add({Level::kCritical, HealthArea::kEtcd, "etcd_missing", "The cluster has no etcd nodes",
           "AWS has no Auto Scaling group for etcd.", "terrace up worker"});
      return false;
    }
    for (const Node& node : group->nodes) {
      const NodeStage stage = observed_.stage(node);
      // The group lists a terminated instance until its hook has timed out.
      const bool is_terminated = facts_.recovery && facts_.recovery->terminated.contains(node.id);
      if (stage != NodeStage::kFailed && !is_terminated) running_.push_back(node.id);
    }
    if (facts_.marker && facts_.marker->kind == Marker::Kind::kRestore) {
      add_outage("etcd_restoring", "etcd is being restored",
                 fmt::format("The nodes have not finished the restore of {}.", facts_.marker->snapshot));
    } else if (!facts_.etcd) {
      judge_unformed(*group);
    } else {
      return judge_members(*facts_.etcd);
    }
    return false;
  }

  bool is_running(const std::string& id) const { return std::count(running_.begin(), running_.end(), id) > 0; }

  // Adds a critical problem of etcd. By default, it advises reading the console of an unhealthy node.
  void add_outage(const char* code, std::string summary, std::string cause, std::string command = {}) {
    std::vector<std::string> nodes = running_;
    std::stable_partition(nodes.begin(), nodes.end(), [&](const auto& id) { return !observed_.is_healthy_voter(id); });
    if (command.empty()) command = nodes.empty() ? "terrace nodes etcd" : console_command(nodes[0]);
    add({Level::kCritical, HealthArea::kEtcd, code, std::move(summary), std::move(cause), std::move(command),
         std::move(nodes)});
  }

  void add_loss(std::string summary, const std::string& loss, bool are_all_gone) {
    Problem problem = lost_etcd_problem(facts_, std::move(summary), loss, are_all_gone);
    add_outage(problem.code.c_str(), std::move(problem.summary), std::move(problem.cause), std::move(problem.command));
  }

  void judge_unformed(const Group& group) {
    // A node that has registered was a member, and has the data even if the seed is gone.
    const bool has_members = std::any_of(running_.begin(), running_.end(),
                                         [&](const std::string& id) { return observed_.machine(id) != nullptr; });
    if (facts_.marker && !is_running(facts_.marker->seed) && !has_members && facts_.has(Part::kMachines))
      return add_loss("etcd has no leader",
                      fmt::format("The node that formed etcd, {}, no longer exists.", facts_.marker->seed), true);
    if (group.nodes.empty())
      return add_outage("etcd_no_report", "etcd has not formed", "The etcd group has no instances.");
    const int64_t launched_s = group.nodes.back().launched_s;
    if (facts_.now_s - launched_s < kBootTimeout_s)
      return add_outage(
          "etcd_no_report", "etcd has not reported yet",
          fmt::format("Its newest node started {}. Wait a few minutes for the first report.", ago(launched_s)));
    add_outage(
        "etcd_no_report", "etcd has no leader and has never reported",
        fmt::format("Its newest node started {}. etcd forms when all of its nodes have booted.", ago(launched_s)));
  }

  bool judge_members(const ClusterReport& report) {
    int64_t voters = 0, healthy = 0, existing = 0;
    std::vector<std::string> unhealthy;
    for (const MemberReport& each : report.members) {
      const Member& member = each.member;
      const bool serves = member.healthy && !member.learner && is_running(member.name);
      if (!serves) unhealthy.push_back(member.name.empty() ? member.address : member.name);
      if (member.learner) continue;
      ++voters;
      healthy += serves ? 1 : 0;
      existing += is_running(member.name) ? 1 : 0;
    }
    const int64_t reported_s = observed_.etcd_reported_s();
    const std::string counted = fmt::format("{} of {} healthy", healthy, count_text(voters, "member"));
    // After a restore, the cluster record names the new cluster before its first report arrives.
    const bool is_replaced =
        facts_.marker && facts_.marker->cluster_id != 0 && facts_.marker->cluster_id != report.cluster_id;
    const bool is_over = !observed_.is_recent(reported_s) || (existing == 0 && restore_wait(facts_) != nullptr);
    if (existing <= voters / 2 && !running_.empty() && is_over && !is_replaced) {
      add_loss("etcd has lost its quorum",
               existing == 0 ? "None of its members has a running instance."
                             : fmt::format("Only {} of its {} still have a running instance.", existing,
                                           count_text(voters, "member")),
               existing == 0);
    } else if (!observed_.is_recent(reported_s)) {
      add_outage("etcd_old_report",
                 reported_s > 0 ? "etcd has not reported for " + age_text(reported_s, facts_.now_s)
                                : std::string("etcd's report has no valid time"),
                 fmt::format("etcd has lost its quorum and has no leader, or its nodes cannot reach the bucket. The "
                             "last report had {}.{}",
                             counted, restore_outlook(facts_)));
    } else if (healthy <= voters / 2 || report.leader == 0) {
      add_outage("etcd_no_quorum", "etcd has lost its quorum",
                 fmt::format("etcd has {}{}. It needs {}.", counted, report.leader == 0 ? " and no leader" : "",
                             voters / 2 + 1));
    } else {
      sentences_.push_back(fmt::format("etcd has {} (reported {}).", counted, ago(reported_s)));
      if (!unhealthy.empty()) add_unhealthy_members(counted, unhealthy, healthy - voters / 2 - 1);
      if (is_replaced)
        add({Level::kWarning, HealthArea::kEtcd, "etcd_other_cluster", "The bucket names another etcd cluster",
             "etcd/cluster.json and the last report have different cluster IDs. After a restore, the next report "
             "clears this warning. Otherwise etcd/cluster.json is the wrong copy, and new members cannot join.",
             console_command(running_[0])});
      for (const std::string& alarm : std::set(report.alarms.begin(), report.alarms.end()))
        add({Level::kCritical, HealthArea::kEtcdUpkeep, "etcd_alarm", "etcd has raised the alarm " + alarm,
             "etcd rejects writes while an alarm is active.", "terrace etcd status"});
      return true;
    }
    return false;
  }

  void add_unhealthy_members(const std::string& counted, const std::vector<std::string>& names, int64_t spare) {
    add({Level::kWarning, HealthArea::kEtcd, "etcd_member_unhealthy",
         names.size() == 1 ? fmt::format("The etcd member {} does not vote", names[0])
                           : fmt::format("{} etcd members do not vote", names.size()),
         fmt::format("etcd has {}, and keeps its quorum {}. Unreachable, terminated or still joining: {}.", counted,
                     spare == 0 ? "only while no other member fails"
                                : fmt::format("if up to {} more fail{}", spare, spare == 1 ? "s" : ""),
                     joined(names)),
         is_running(names[0]) ? console_command(names[0]) : "terrace etcd members", names});
  }

  // ---- Nodes ----------------------------------------------------------------------------------------------------

  void judge_group(const Group& group) {
    std::map<NodeStage, std::vector<std::string>> stages;
    for (const Node& node : group.nodes) stages[observed_.stage(node)].push_back(node.id);
    const auto count = [&](NodeStage stage) { return std::ssize(stages[stage]); };
    const int64_t staying = std::ssize(group.nodes) - count(NodeStage::kTerminating);
    const int64_t in_service = staying - count(NodeStage::kLaunching) - count(NodeStage::kFailed);
    nodes_ += std::max(staying, group.desired);
    ready_ += count(NodeStage::kReady);
    if (in_service < group.desired) add_capacity(group, in_service, stages);
    if (!facts_.has(Part::kMachines)) return;
    add_unregistered(group, stages[NodeStage::kUnregistered]);
    if (!etcd_works_) return;  // the registry is as old as etcd's report
    std::vector<std::string> outside = stages[NodeStage::kJoiningEtcd];
    std::erase_if(outside, [&](const std::string& id) { return is_named(id); });
    add_about(group, outside, HealthArea::kEtcd, "etcd_not_a_member", "is not a member of etcd",
              "are not members of etcd", "New nodes join one at a time.");
    const std::vector<std::string>& absent = stages[NodeStage::kJoiningSwarm];
    const bool is_down =
        std::ranges::any_of(absent, [&](const std::string& id) { return observed_.is_down_in_swarm(id); });
    add_about(
        group, absent, HealthArea::kSwarm, "node_not_in_swarm", "is not in the swarm", "are not in the swarm",
        is_down ? "Docker was in the swarm, and has stopped responding." : "Docker has not joined the swarm yet.");
    std::vector<std::string> restarted, skewed;
    for (const Node& node : group.nodes) {
      const Machine* machine = observed_.machine(node.id);
      if (machine != nullptr && machine->restarted) restarted.push_back(node.id);
      if (machine != nullptr && std::abs(machine->clock_ahead_s) >= kClockLimit_s) skewed.push_back(node.id);
    }
    if (!skewed.empty()) add_clocks(group, skewed);
    add_about(group, restarted, HealthArea::kUpkeep, "node_restarted", "has just restarted", "have just restarted",
              "The node or its agent was down for less than a minute. This warning ends a minute after the restart.");
  }

  void add_clocks(const Group& group, const std::vector<std::string>& ids) {
    const int64_t ahead_s = observed_.machine(ids[0])->clock_ahead_s;
    const std::string offset = count_text(std::abs(ahead_s) / 60, "minute") + (ahead_s > 0 ? " ahead" : " behind");
    const std::string cause = "The node does not synchronize its time. Certificates and snapshots depend on it.";
    const bool is_one = ids.size() == 1;
    add({Level::kWarning, HealthArea::kUpkeep, "node_clock",
         is_one ? fmt::format("The clock of the {} node {} is {}", group.role, ids[0], offset)
                : fmt::format("The clocks of {} {} nodes are wrong", ids.size(), group.role),
         is_one ? cause : fmt::format("{} is {}. {} The nodes: {}.", ids[0], offset, cause, some_of(ids)),
         "terrace ssh " + ids[0] + " timedatectl", ids});
  }

  bool is_named(const std::string& id) const {
    return std::any_of(verdict_.problems.begin(), verdict_.problems.end(),
                       [&](const Problem& each) { return std::count(each.nodes.begin(), each.nodes.end(), id) > 0; });
  }

  // Adds one warning for all of `ids`, if there are any.
  void add_about(const Group& group, const std::vector<std::string>& ids, HealthArea area, const char* code,
                 const char* verb, const char* plural, const std::string& cause) {
    if (ids.empty()) return;
    add({Level::kWarning, area, code, nodes_subject(group.role, ids, verb, plural),
         ids.size() == 1 ? cause : fmt::format("{} The nodes: {}.", cause, some_of(ids)), console_command(ids[0]),
         ids});
  }

  void add_capacity(const Group& group, int64_t in_service, std::map<NodeStage, std::vector<std::string>>& stages) {
    std::vector<std::string> causes;
    std::string command = "terrace nodes " + group.role;
    const auto activities = facts_.activities.find(group.role);
    if (activities != facts_.activities.end()) {
      for (const ScalingActivity& each : failed_launches(activities->second)) {
        causes.push_back(fmt::format("A launch failed {}: {}", ago(each.started_s), each.message));
        if (!each.advice.empty()) causes.push_back(each.advice);
        command = "terrace doctor " + group.role;
      }
    }
    for (const NodeStage stage : {NodeStage::kFailed, NodeStage::kLaunching, NodeStage::kTerminating}) {
      const std::vector<std::string>& ids = stages[stage];
      if (!ids.empty())
        causes.push_back(fmt::format("{} {} {}.", some_of(ids), ids.size() == 1 ? "is" : "are", to_string(stage)));
    }
    if (std::count(group.suspended.begin(), group.suspended.end(), "Launch") > 0)
      causes.emplace_back("The group's Launch process is suspended.");
    add({in_service == 0 ? Level::kCritical : Level::kWarning,
         group.role == "etcd" ? HealthArea::kEtcd : HealthArea::kNodes, "group_capacity",
         fmt::format("The {} group has {} of {} in service", group.role, in_service, count_text(group.desired, "node")),
         causes.empty() ? "Auto Scaling has not launched the others yet." : joined(causes, " "), command,
         stages[NodeStage::kFailed]});
  }

  void add_unregistered(const Group& group, const std::vector<std::string>& ids) {
    if (ids.empty()) return;
    const int64_t launched_s = std::find_if(group.nodes.begin(), group.nodes.end(), [&](const Node& node) {
                                 return node.id == ids[0];
                               })->launched_s;
    const char* why = !etcd_works_                         ? "Nodes register when etcd has a quorum."
                      : observed_.is_down_in_swarm(ids[0]) ? "The node was running, and has stopped responding."
                      : facts_.now_s - launched_s < kBootTimeout_s
                          ? "A new node needs a few minutes to boot and register."
                          : "The node is down, cannot reach etcd, or could not fetch its configuration.";
    add_about(group, ids, HealthArea::kNodes, "node_unregistered", "is in service but not registered",
              "are in service but not registered",
              launched_s == 0 ? why : fmt::format("{} started {}. {}", ids[0], ago(launched_s), why));
  }

  // ---- The swarm ------------------------------------------------------------------------------------------------

  void judge_swarm() {
    if (!facts_.wants_containers) return;
    const int64_t reported_s = observed_.swarm_reported_s();
    if (facts_.swarm && observed_.is_recent(reported_s)) {
      for (const char* role : {"worker", "admiral"}) {
        if (has_node_without_swarm(role)) add_swarm_off(role);
      }
      return judge_applications(*facts_.swarm);
    }
    const bool nodes_run_containers = std::any_of(running_.begin(), running_.end(), [&](const std::string& id) {
      const Machine* machine = observed_.machine(id);
      return machine == nullptr || machine->metadata.contains("containers");
    });
    if (!nodes_run_containers) return add_swarm_off("etcd");
    add({Level::kCritical, HealthArea::kSwarm, facts_.swarm ? "swarm_old_report" : "swarm_no_report",
         facts_.swarm ? "The swarm has not reported for " + age_text(reported_s, facts_.now_s)
                      : std::string("The swarm has not formed yet"),
         "No manager leads the swarm. Running tasks continue, but none are started or moved.",
         console_command(running_[0]), running_});
  }

  bool has_node_without_swarm(std::string_view role) const {
    const Group* group = facts_.group(role);
    return group != nullptr && std::ranges::any_of(group->nodes, [&](const Node& node) {
             const Machine* machine = observed_.machine(node.id);
             return node.in_service() && machine != nullptr && !machine->metadata.contains("containers");
           });
  }

  void add_swarm_off(const std::string& role) {
    add({Level::kWarning, HealthArea::kUpkeep, "swarm_off", fmt::format("The {} nodes run without a swarm", role),
         "cluster.tfvars sets container_network, but they have a configuration without it.",
         "terrace config push -now " + role});
  }

  void judge_applications(const AppsReport& report) {
    verdict_.covers_applications = true;
    for (Problem& each : application_problems(facts_, report)) add(std::move(each));
    const auto running = std::ranges::count_if(report.applications, [](const AppReport& app) {
      const auto is_down = [](const ServiceView& each) {
        return each.warnings.contains(warning_code::kStopped) || each.warnings.contains(warning_code::kCrashLoop);
      };
      return app.running() >= app.desired() && std::ranges::none_of(app.services, is_down) &&
             app.state != AppState::kFailed && app.state != AppState::kRemoving;
    });
    const int64_t all = std::ssize(report.applications);
    sentences_.push_back(all == 0 ? std::string("The swarm is running.")
                                  : fmt::format("{} of {} ready.", running, count_text(all, "application")));
  }

  const ClusterFacts& facts_;
  const Observed observed_;
  Verdict verdict_;
  std::vector<std::string> sentences_;  // of Verdict::observed
  std::vector<std::string> running_;    // the instances of etcd's group that have not failed
  bool etcd_works_ = false;
  int64_t nodes_ = 0;
  int64_t ready_ = 0;
};

}  // namespace

void Verdict::add(std::vector<Problem> more) {
  std::ranges::move(more, std::back_inserter(problems));
  std::ranges::stable_sort(problems, {}, [](const Problem& each) { return std::pair(each.level, each.area); });
}

HealthState Verdict::state() const {
  switch (problems.empty() ? Level::kNotice : problems.front().level) {
    case Level::kCritical:
      return HealthState::kCritical;
    case Level::kWarning:
      return HealthState::kDegraded;
    case Level::kUnknown:
      return HealthState::kUnknown;
    case Level::kNotice:
      break;
  }
  return HealthState::kHealthy;
}

int Verdict::exit_code() const {
  return state() == HealthState::kHealthy ? 0 : state() == HealthState::kUnknown ? 1 : 2;
}

Verdict Verdict::about(std::initializer_list<HealthArea> areas) const {
  Verdict part = *this;
  std::erase_if(part.problems,
                [&](const Problem& each) { return std::count(areas.begin(), areas.end(), each.area) == 0; });
  return part;
}

const char* to_string(Problem::Level level) {
  constexpr const char* kNames[] = {"critical", "warning", "unknown", "notice"};
  return kNames[static_cast<int>(level)];
}

const char* to_string(HealthState state) {
  constexpr const char* kNames[] = {"healthy", "degraded", "critical", "unknown"};
  return kNames[static_cast<int>(state)];
}

const char* to_string(NodeStage stage) {
  constexpr const char* kNames[] = {"launching",
                                    "terminating",
                                    "stopped or unhealthy",
                                    "in service, not registered",
                                    "in service, no recent report",
                                    "registered, not a voter of etcd",
                                    "registered, not in the swarm",
                                    "ready"};
  return kNames[static_cast<int>(stage)];
}

Verdict judge_cluster(const ClusterFacts& facts, bool has_groups) {
  return Judge(facts).run(has_groups);
}

bool has_recent_etcd_report(const ClusterFacts& facts) {
  const Observed observed(facts);
  return observed.is_recent(observed.etcd_reported_s());
}

std::map<std::string, NodeStage> node_stages(const ClusterFacts& facts) {
  const Observed observed(facts);
  const bool is_recent = has_recent_etcd_report(facts);
  std::map<std::string, NodeStage> stages;
  for (const Group& group : facts.groups) {
    for (const Node& node : group.nodes) {
      const NodeStage stage = observed.stage(node);
      stages[node.id] = stage > NodeStage::kUnregistered && !is_recent ? NodeStage::kUnreported : stage;
    }
  }
  return stages;
}

}  // namespace terrace::node
