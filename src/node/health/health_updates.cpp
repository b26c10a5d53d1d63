#include "node/health/health_updates.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/age.h"
#include "node/health/health_nodes.h"
#include "records/cluster/bad_versions.h"

namespace terrace::node {

namespace {

std::string fault_of_update(const ClusterFacts& facts, const Machine& machine) {
  return facts.wants_containers ? known_fault(machine.versions.os, machine.versions.update) : "";
}

// A node refuses only the releases that its own agent knows to be bad.
bool would_boot_bad_update(const ClusterFacts& facts, const Machine& machine) {
  return !fault_of_update(facts, machine).empty() && !machine.condition.has(problem_code::kUpdateRefused);
}

void add_holds(const ClusterFacts& facts, const UpdateReport& report, std::vector<Problem>& problems) {
  for (const FailedUpdate& each : report.failed) {
    const bool exists = std::ranges::any_of(facts.groups, [&](const Group& group) {
      return std::ranges::count(group.nodes, each.instance, &Node::id) > 0;
    });
    const std::string event = each.update.empty()              ? "its reboot"
                              : each.update == kUnknownRelease ? "an update"
                                                               : "the update to " + each.update;
    problems.push_back(
        {Problem::Level::kWarning, HealthArea::kUpkeep, "updates_stopped",
         fmt::format("Updates have stopped, because the {} node {} failed after {}", each.role, each.instance, event),
         each.why + ". No other node reboots until this one works, or you run \"terrace updates resume\". To go back, "
                    "set os_version to the last good release, and replace the node.",
         exists ? fmt::format("terrace ssh {} journalctl -b -u terraced -u docker", each.instance)
                : "terrace updates status",
         std::vector{each.instance}});
  }
  if (!report.hold || report.hold->time_s == 0) return;  // a damaged request is a problem of its own
  const bool must_stay =
      std::ranges::any_of(facts.machines, [&](const auto& each) { return would_boot_bad_update(facts, each); });
  problems.push_back(
      {Problem::Level::kNotice, HealthArea::kUpkeep, "updates_held", "The nodes' updates are held",
       fmt::format("{} held them {} ago{}.", report.hold->who, age_text(report.hold->time_s, facts.now_s),
                   report.hold->why.empty() ? "" : " (" + report.hold->why + ")"),
       must_stay ? "terrace updates status" : "terrace updates resume"});
}

// Nodes of one role with the same fault share a problem.
void add_versions(const ClusterFacts& facts, std::vector<Problem>& problems) {
  std::map<std::pair<std::string, std::string>, Problem> found;  // by role and the end of the summary
  const bool is_held = facts.etcd && facts.etcd->updates && facts.etcd->updates->hold;
  for (const Machine& machine : facts.machines) {
    const NodeVersions& versions = machine.versions;
    const auto add = [&](Problem::Level level, const char* code, std::string what, std::string cause,
                         std::string command) {
      Problem problem{level, HealthArea::kUpkeep, code, "", std::move(cause), std::move(command)};
      found.try_emplace({role_of(machine), std::move(what)}, std::move(problem))
          .first->second.nodes.push_back(machine.id);
    };
    const std::string docker = known_fault("Docker", versions.docker.substr(0, versions.docker.find_first_of("+-")));
    const std::string running = docker.empty() ? known_fault(versions.os, versions.release) : docker;
    if (facts.wants_containers && !running.empty())
      add(Problem::Level::kWarning, "version_bad",
          (docker.empty() ? system_text(versions) : "Docker " + versions.docker) + ", which is known to be bad",
          running + " Let the nodes update, or set os_version to another release and roll them.",
          "terrace updates status");
    const std::string waiting = fault_of_update(facts, machine);
    const auto refusal =
        std::ranges::find(machine.condition.problems, problem_code::kUpdateRefused, &NodeProblem::code);
    if (would_boot_bad_update(facts, machine)) {
      add(Problem::Level::kWarning, "update_bad",
          "a waiting update to " + versions.update + ", which is known to be bad", waiting,
          is_held ? "terrace updates status" : "terrace updates hold");
    } else if (refusal != machine.condition.problems.end()) {
      add(Problem::Level::kNotice, waiting.empty() ? "update_refused" : "update_bad", "refused a bad release",
          refusal->message, "terrace updates status");
    }
    if (!versions.pinned.empty() && !versions.release.empty() && versions.pinned != versions.release)
      add(Problem::Level::kNotice, "version_not_pinned",
          system_text(versions) + ", and os_version is " + versions.pinned,
          "A pinned node stays on the release that it has. Only a new node gets os_version.",
          "terrace roll -all " + role_of(machine));
  }
  for (auto& [key, problem] : found) {
    problem.summary = nodes_subject(key.first, problem.nodes, "has", "have") + " " + key.second;
    problems.push_back(std::move(problem));
  }
}

}  // namespace

std::vector<Problem> update_problems(const ClusterFacts& facts) {
  std::vector<Problem> problems;
  if (facts.etcd && facts.etcd->updates) add_holds(facts, *facts.etcd->updates, problems);
  add_versions(facts, problems);
  return problems;
}

std::string system_text(const NodeVersions& versions) {
  return versions.release.empty() ? "unknown" : versions.os + " " + versions.release;
}

}  // namespace terrace::node
