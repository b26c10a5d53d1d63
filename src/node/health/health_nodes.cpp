#include "node/health/health_nodes.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "node/repair/repair.h"
#include "records/cluster/bad_versions.h"

namespace terrace::node {

namespace {

using Level = Problem::Level;
using ReplacementState = NodeReplacement::State;

constexpr size_t kNodesNamed = 5;
constexpr int64_t kReplacementShown_s = int64_t{24} * 3600;

// In a command, {} is the first node.
struct ConditionText {
  const char* reported;
  const char* code;
  Level level;
  const char* verb;
  const char* plural;
  const char* command;
};

constexpr const char* kDiskFilling = "disk_filling";
constexpr int64_t kDiskAlarmPercent = 85;  // as in the stack alarms

std::vector<NodeProblem> reported_problems(const NodeCondition& condition) {
  std::vector<NodeProblem> problems = condition.problems;
  // update_problems() has it.
  std::erase_if(problems, [](const NodeProblem& each) { return each.code == problem_code::kUpdateRefused; });
  if (condition.disk_percent > kDiskAlarmPercent && !condition.has(problem_code::kDiskFull))
    problems.push_back(
        {kDiskFilling, fmt::format("Over {}% of the disk's space or inodes are used", kDiskAlarmPercent)});
  return problems;
}

// The last entry is for the codes of later agents.
constexpr ConditionText kConditionTexts[] = {
    {problem_code::kDiskMissing, "node_disk_missing", Level::kWarning, "lacks a disk", "lack a disk",
     "terrace ssh {} lsblk"},
    {problem_code::kDiskUnusable, "node_disk_unusable", Level::kWarning, "cannot use a disk", "cannot use a disk",
     "terrace ssh {} lsblk -f"},
    {problem_code::kDiskFull, "node_disk_full", Level::kWarning, "has a full disk", "have a full disk",
     "terrace ssh {} df -h"},
    {kDiskFilling, "node_disk_filling", Level::kNotice, "has a disk that is filling up",
     "have a disk that is filling up", "terrace ssh {} df -h"},
    {problem_code::kCertificateDue, "node_certificate_due", Level::kWarning, "cannot renew its certificate",
     "cannot renew their certificates", "terrace ssh {} journalctl -u terraced"},
    {problem_code::kEtcdImage, "node_etcd_image", Level::kWarning, "cannot use etcd's image", "cannot use etcd's image",
     "terrace ssh {} journalctl -u terrace-etcd-image"},
    {problem_code::kEtcdStart, "node_etcd_start", Level::kWarning, "cannot start etcd", "cannot start etcd",
     "terrace ssh {} journalctl -u terrace-etcd"},
    {problem_code::kDockerStart, "node_docker_start", Level::kWarning, "cannot start Docker", "cannot start Docker",
     "terrace ssh {} journalctl -u docker"},
    {problem_code::kConfiguration, "node_configuration", Level::kWarning, "cannot apply its configuration",
     "cannot apply their configuration", "terrace ssh {} journalctl -u terraced"},
    {problem_code::kRoles, "node_roles", Level::kWarning, "does not give its tasks their AWS roles",
     "do not give their tasks their AWS roles", "terrace up applications"},
    {problem_code::kProxy, "node_proxy", Level::kWarning, "has a problem with its proxy",
     "have a problem with their proxies", "terrace ssh {} journalctl -u terraced"},
    {problem_code::kUpdateStuck, "node_update_stuck", Level::kWarning, "cannot install its update",
     "cannot install their update", "terrace ssh {} journalctl -u update-engine -u zincati -u ostree-finalize-staged"},
    {problem_code::kRebootPending, "node_reboot_pending", Level::kNotice, "has changes that wait for a reboot",
     "have changes that wait for a reboot", "terrace ssh {} sudo touch /run/reboot-required"},
    {"", "node_problem", Level::kWarning, "reports a problem", "report a problem",
     "terrace ssh {} /opt/terrace/terraced status"},
};

struct HoldText {
  Level level;  // a warning if only an operator can end it
  std::string cause;
  const char* command = "terrace nodes -console {}";
};

std::string with_period(const std::string& sentence) {
  return sentence.ends_with('.') ? sentence : sentence + ".";
}

std::string minutes_text(Duration duration) {
  return count_text(whole_seconds(duration) / 60, "minute");
}

HoldText hold_text(RepairHold hold) {
  const RepairPolicy policy;
  constexpr const char* kReplace = "terrace autorepair replace {}";
  switch (hold) {
    case RepairHold::kPaused:
      return {Level::kNotice, "Auto-repair is paused.", "terrace autorepair status"};
    case RepairHold::kRestoring:
      return {Level::kNotice, "etcd is being restored, or etcd/cluster.json does not name the running cluster.",
              "terrace etcd status"};
    case RepairHold::kResponds:
      return {Level::kNotice,
              "The node's agent, etcd or Docker still responds. The node may only be unreachable from some nodes, or "
              "have a problem that a replacement would also have.",
              "terrace ssh {} /opt/terrace/terraced status"};
    case RepairHold::kOutage:
      return {Level::kWarning,
              "Most nodes of a zone or of a group have failed together. New nodes would share the cause, such as the "
              "network, the image or the configuration."};
    case RepairHold::kRebooting:
      return {Level::kNotice,
              "The node holds a reboot lock and may be installing an update. If it does not recover, the lock blocks "
              "the update on the other nodes until you replace this node."};
    case RepairHold::kHandover:
      return {Level::kNotice, "The node is giving or taking a data disk. Auto-repair waits until that has ended."};
    case RepairHold::kVolumes:
      return {Level::kWarning,
              "Tasks have stored data on the node. Some of it is not known to be on a kept disk, or the node has "
              "reported a fault of its disks. The command names what a replacement would delete, and asks.",
              kReplace};
    case RepairHold::kDataUnknown:
      return {Level::kWarning,
              "Applications may have stored data on the node's disks: there is no swarm, or etcd's leader did not see "
              "the node's last tasks, or cannot read etcd/apps/disks.json. Back up any data that you need, then "
              "replace the node.",
              kReplace};
    case RepairHold::kProtected:
      return {Level::kNotice, "The instance is protected from scale-in.", kReplace};
    case RepairHold::kSuspended:
      return {Level::kNotice, "The node's group has suspended HealthCheck, Launch, ReplaceUnhealthy or Terminate."};
    case RepairHold::kStopped:
      return {Level::kWarning,
              "A new node of this role has failed, too. Fix the image or the configuration. Then replace the node, or "
              "run \"terrace autorepair resume\"."};
    case RepairHold::kBooting:
      return {Level::kNotice,
              fmt::format("The node may still be booting. The boot timeout is {}.", minutes_text(policy.boot_timeout))};
    case RepairHold::kWaiting:
      return {Level::kNotice,
              fmt::format("The node is replaced after {} without a response, or {} without its disks. To keep it for "
                          "debugging, pause auto-repair.",
                          minutes_text(policy.silence_timeout), minutes_text(policy.disk_timeout)),
              "terrace autorepair pause {}"};
    case RepairHold::kRolling:
      return {Level::kNotice, "A roll is running, or ended less than ten minutes ago."};
    case RepairHold::kEtcdQuorum:
      return {Level::kNotice,
              "Too few of the other members are healthy and not terminating. etcd may need this member's data.",
              "terrace etcd status"};
    case RepairHold::kSwarmQuorum:
      return {Level::kNotice, "The swarm has no leader, or too few of its other managers are reachable."};
    case RepairHold::kGroupChanging:
      return {Level::kNotice,
              "The node's group is launching or terminating instances, or is below its desired capacity.",
              "terrace nodes"};
    case RepairHold::kDenied:
      return {Level::kWarning,
              "AWS denies autoscaling:SetInstanceHealth to etcd's nodes. After the upgrade, run \"terrace up iam\".",
              "terrace upgrade"};
    case RepairHold::kQueued:
      return {Level::kNotice, "Nodes are replaced one at a time.", "terrace autorepair status"};
    case RepairHold::kNone:
    case RepairHold::kOther:
      break;
  }
  return {Level::kNotice, "This version of terrace does not know the reason. A later version can show it.",
          "terrace version"};
}

std::string leader_of(const ClusterFacts& facts) {
  for (const MemberReport& each : facts.etcd->members) {
    if (each.member.id == facts.etcd->leader) return each.member.name;
  }
  return {};
}

void add_held_nodes(const ClusterFacts& facts, std::vector<Problem>& problems) {
  const RepairRecord& record = *facts.repairs;
  // The findings of an earlier leader are out of date.
  std::map<std::string_view, RepairHold> holds;
  if (record.leader == leader_of(facts)) {
    for (const FailedNode& each : record.failed) holds[each.instance] = each.hold;
  }
  std::set<std::string_view> replaced;
  for (const NodeReplacement& each : record.replacements) replaced.insert(each.instance);
  const std::map<std::string, NodeStage> stages = node_stages(facts);
  const int64_t boot_timeout_s = whole_seconds(RepairPolicy().boot_timeout);
  for (const Group& group : facts.groups) {
    std::map<RepairHold, std::vector<std::string>> held;
    std::vector<std::string> unreported;
    for (const Node& node : group.nodes) {
      if (node.lifecycle != "InService" || replaced.contains(node.id)) continue;
      if (const auto hold = holds.find(node.id); hold != holds.end()) {
        held[hold->second].push_back(node.id);
      } else if (holds.empty() && stages.at(node.id) == NodeStage::kUnregistered && group.role != "etcd" &&
                 facts.now_s - node.launched_s > boot_timeout_s) {
        unreported.push_back(node.id);
      }
    }
    const auto add = [&](const std::vector<std::string>& ids, HoldText text) {
      if (ids.size() > 1) text.cause += fmt::format(" The nodes: {}.", some_of(ids));
      problems.push_back({text.level, HealthArea::kUpkeep, "node_not_replaced",
                          nodes_subject(group.role, ids, "is not being replaced", "are not being replaced"),
                          std::move(text.cause), fmt::format(fmt::runtime(text.command), ids[0]), ids});
    };
    for (const auto& [hold, ids] : held) {
      HoldText text = hold_text(hold);
      const auto volumes = record.volumes.find(ids[0]);
      if (hold == RepairHold::kVolumes && volumes != record.volumes.end())
        text.cause += fmt::format(" {} has {}.", ids[0], some_of({volumes->second.begin(), volumes->second.end()}));
      add(ids, std::move(text));
    }
    if (!unreported.empty())
      add(unreported, {Level::kNotice,
                       "Auto-repair reports a failed node after two minutes. If this notice remains, the etcd nodes "
                       "have an outdated agent or IAM policy.",
                       "terrace upgrade"});
  }
}

void add_replacements(const ClusterFacts& facts, std::vector<Problem>& problems) {
  std::vector<const NodeReplacement*> recent;
  const auto cause = [&](const NodeReplacement& each) {
    return fmt::format("{} was marked unhealthy {} ago. {}", each.instance, age_text(each.time_s, facts.now_s),
                       with_period(each.reason));
  };
  for (const NodeReplacement& each : facts.repairs->replacements) {
    if (each.state == ReplacementState::kPending) {
      problems.push_back({Level::kNotice, HealthArea::kUpkeep, "node_replacing",
                          fmt::format("The {} node {} is being replaced", each.role, each.instance), cause(each),
                          "terrace autorepair status", std::vector{each.instance}});
    } else if (each.state == ReplacementState::kFailed) {
      problems.push_back({Level::kWarning, HealthArea::kUpkeep, "autorepair_stopped",
                          fmt::format("Auto-repair has stopped for {} nodes", each.role),
                          cause(each) + " Its replacement did not become healthy. Auto-repair resumes when a new node "
                                        "of this role is healthy, or when you run this command.",
                          "terrace autorepair resume"});
    } else if (facts.now_s - each.time_s < kReplacementShown_s) {
      recent.push_back(&each);
    }
  }
  if (recent.empty()) return;
  Problem problem{Level::kNotice,
                  HealthArea::kUpkeep,
                  "node_replaced",
                  fmt::format("Auto-repair replaced {} in the last day", count_text(std::ssize(recent), "node")),
                  cause(*recent.back()),
                  "terrace autorepair status"};
  for (const NodeReplacement* each : recent) problem.nodes.push_back(each->instance);
  problems.push_back(std::move(problem));
}

void add_pauses(const ClusterFacts& facts, std::vector<Problem>& problems) {
  const std::map<std::string, RepairPause>& pauses = facts.repairs->pauses;
  const bool is_for_all = pauses.contains(kAllNodes);
  std::vector<std::string> ids;
  for (const Group& group : facts.groups) {
    for (const Node& node : group.nodes) {
      if (!is_for_all && pauses.contains(node.id)) ids.push_back(node.id);
    }
  }
  if (!is_for_all && ids.empty()) return;
  const RepairPause& pause = pauses.at(is_for_all ? kAllNodes : ids[0]);
  problems.push_back({Level::kNotice, HealthArea::kUpkeep, "autorepair_paused",
                      "Auto-repair is paused for " + (is_for_all ? "all nodes" : some_of(ids)),
                      fmt::format("{} paused it {} ago{}.", pause.who, age_text(pause.time_s, facts.now_s),
                                  pause.why.empty() ? "" : " (" + pause.why + ")"),
                      "terrace autorepair resume" + (is_for_all ? "" : " " + ids[0]), ids});
}

}  // namespace

std::string nodes_subject(const std::string& role, const std::vector<std::string>& ids, const char* verb,
                          const char* plural) {
  return ids.size() == 1 ? fmt::format("The {} node {} {}", role, ids[0], verb)
                         : fmt::format("{} {} nodes {}", ids.size(), role, plural);
}

std::string some_of(const std::vector<std::string>& names) {
  if (names.size() <= kNodesNamed) return joined(names);
  return fmt::format("{} and {} more", joined({names.begin(), names.begin() + kNodesNamed}),
                     names.size() - kNodesNamed);
}

std::vector<Problem> condition_problems(const ClusterFacts& facts, bool etcd_works) {
  std::map<std::string_view, const NodeCondition*> conditions;
  for (const Machine& machine : facts.machines) {
    if (etcd_works) conditions[machine.id] = &machine.condition;
  }
  for (const auto& [id, condition] : facts.member_conditions) conditions[id] = &condition;
  const std::map<std::string, NodeStage> stages = node_stages(facts);
  std::vector<Problem> problems;
  for (const Group& group : facts.groups) {
    const bool is_etcd = group.role == "etcd";
    std::map<const ConditionText*, Problem> found;
    for (const Node& node : group.nodes) {
      const auto condition = conditions.find(node.id);
      if (condition == conditions.end() || stages.at(node.id) == NodeStage::kTerminating) continue;
      for (const NodeProblem& each : reported_problems(*condition->second)) {
        const ConditionText* text =
            std::find_if(std::begin(kConditionTexts), std::end(kConditionTexts) - 1,
                         [&](const ConditionText& known) { return each.code == known.reported; });
        Problem& problem = found[text];
        if (problem.nodes.empty()) {
          problem.area = is_etcd ? HealthArea::kEtcdUpkeep : HealthArea::kUpkeep;
          problem.cause = with_period(each.message);
        } else if (problem.nodes.back() == node.id) {
          continue;
        }
        problem.nodes.push_back(node.id);
        // It may be why the cluster has not formed.
        if (stages.at(node.id) != NodeStage::kReady) problem.area = is_etcd ? HealthArea::kEtcd : HealthArea::kNodes;
      }
    }
    for (auto& [text, problem] : found) {
      const std::vector<std::string>& ids = problem.nodes;
      problem.level = text->level;
      problem.code = text->code;
      problem.summary = nodes_subject(group.role, ids, text->verb, text->plural);
      if (ids.size() > 1) problem.cause = fmt::format("{}: {} The nodes: {}.", ids[0], problem.cause, some_of(ids));
      problem.command = fmt::format(fmt::runtime(text->command), ids[0]);
      const std::string_view code = text->reported;
      if ((code == problem_code::kDiskFull || code == kDiskFilling) && !is_etcd && facts.swarm) {
        problem.cause += " To free what a task has written, scale its service to 0 and back.";
        problem.command = "terrace apps top";
      }
      problems.push_back(std::move(problem));
    }
  }
  return problems;
}

std::vector<Problem> repair_problems(const ClusterFacts& facts, bool etcd_works) {
  std::vector<Problem> problems;
  if (!facts.repairs) return problems;
  if (etcd_works) add_held_nodes(facts, problems);
  add_replacements(facts, problems);
  add_pauses(facts, problems);
  return problems;
}

}  // namespace terrace::node
