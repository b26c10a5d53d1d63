#include "cluster/health/health_updates.h"

#include <algorithm>
#include <array>
#include <map>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "cluster/health/health_nodes.h"

namespace terrace::cluster {

namespace {

struct BadVersion {
  const char* product;  // "Docker", or NodeVersions::os
  const char* versions;
  const char* fault;
};
constexpr std::array kBadVersions = {
    BadVersion{"Docker", "28.2.2", "It has bugs in overlay networks (moby/moby#50129)."},
    BadVersion{"flatcar", "4757.2.0 4757.2.1 4757.2.2 4757.2.3",
               "It has Docker 28.2.2, with bugs in overlay networks (moby/moby#50129)."},
    BadVersion{"fedora-coreos", "42.20250410.3.1",
               "It leaves containers without a network (coreos/fedora-coreos-tracker#1939)."}};

const BadVersion* bad_version(const std::string& product, const std::string& version) {
  const auto* found = std::ranges::find_if(kBadVersions, [&](const BadVersion& each) {
    return each.product == product && std::ranges::count(split(each.versions, ' '), version) > 0;
  });
  return found == kBadVersions.end() ? nullptr : found;
}

const BadVersion* bad_update(const HealthFacts& facts, const Machine& machine) {
  return facts.wants_containers ? bad_version(machine.versions.os, machine.versions.update) : nullptr;
}

void add_holds(const HealthFacts& facts, const UpdateReport& report, std::vector<Problem>& problems) {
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
  const bool must_stay = std::ranges::any_of(facts.machines, [&](const auto& each) { return bad_update(facts, each); });
  problems.push_back(
      {Problem::Level::kNotice, HealthArea::kUpkeep, "updates_held", "The nodes' updates are held",
       fmt::format("{} held them {} ago{}.", report.hold->who, age_text(report.hold->time_s, facts.now_s),
                   report.hold->why.empty() ? "" : " (" + report.hold->why + ")"),
       must_stay ? "terrace updates status" : "terrace updates resume"});
}

// Nodes of one role with the same fault share a problem.
void add_versions(const HealthFacts& facts, std::vector<Problem>& problems) {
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
    const BadVersion* docker = bad_version("Docker", versions.docker.substr(0, versions.docker.find_first_of("+-")));
    const BadVersion* running = docker != nullptr ? docker : bad_version(versions.os, versions.release);
    if (facts.wants_containers && running != nullptr)
      add(Problem::Level::kWarning, "version_bad",
          (docker != nullptr ? "Docker " + versions.docker : system_text(versions)) + ", which is known to be bad",
          std::string(running->fault) + " Let the nodes update, or set os_version to another release and roll them.",
          "terrace updates status");
    if (const BadVersion* waiting = bad_update(facts, machine))
      add(Problem::Level::kWarning, "update_bad",
          "a waiting update to " + versions.update + ", which is known to be bad", waiting->fault,
          is_held ? "terrace updates status" : "terrace updates hold");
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

std::vector<Problem> update_problems(const HealthFacts& facts) {
  std::vector<Problem> problems;
  if (facts.etcd && facts.etcd->updates) add_holds(facts, *facts.etcd->updates, problems);
  add_versions(facts, problems);
  return problems;
}

std::string system_text(const NodeVersions& versions) {
  return versions.release.empty() ? "unknown" : versions.os + " " + versions.release;
}

}  // namespace terrace::cluster
