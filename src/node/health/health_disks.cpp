#include "node/health/health_disks.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"

namespace terrace::node {

namespace {

constexpr int64_t kSnapshotSlack_s = int64_t{30} * 60;
constexpr int64_t kFirstDiskSnapshot_s = int64_t{2} * 3600;  // it copies the whole disk

class DiskJudge {
 public:
  using Level = Problem::Level;

  explicit DiskJudge(const ClusterFacts& facts) : facts_(facts), book_(facts.disks.value()) {}

  std::vector<Problem> run() {
    for (const KeptDisk& disk : book_.disks) judge(disk);
    for (const auto& [instance, why] : book_.unkept)
      problems_.push_back({Level::kWarning, HealthArea::kApplications, "disk_not_kept",
                           fmt::format("The volumes on {} would be lost with that node", instance), why,
                           "terrace apps volumes", std::vector{instance}});
    return std::move(problems_);
  }

 private:
  void judge(const KeptDisk& disk) {
    const Level level = disk.needs_operator ? Level::kCritical : Level::kWarning;
    const std::string age = age_text(disk.since, facts_.now_s);
    switch (disk.state) {
      case DiskState::kKept:
        return judge_kept(disk);
      case DiskState::kWaiting:
        return add(disk, level, "disk_waiting", fmt::format("has waited in {} for {}", disk.zone, age),
                   "Its services are down until a node takes it. " + snapshot_sentence(disk));
      case DiskState::kMoving:
        return add(
            disk, level, "disk_moving",
            fmt::format("is moving from {} to {} in {}", disk.zone, disk.move.successor, disk.move.zone),
            fmt::format("The step \"{}\" began {} ago. Its services are down until it has arrived. {}",
                        to_string(disk.move.step), age_text(disk.move.since, facts_.now_s), snapshot_sentence(disk)));
      case DiskState::kLost:
        return add(disk, Level::kCritical, "disk_lost", "is lost", disk.why.empty() ? snapshot_sentence(disk) : "",
                   "terrace apps volumes recover " + disk.place.name);
      case DiskState::kSuperseded:
        return;
      case DiskState::kRetiring:
      case DiskState::kDeleted:
        if (disk.needs_operator) add(disk, Level::kWarning, "disk_problem", "is no longer needed, but stays", "");
    }
  }

  void judge_kept(const KeptDisk& disk) {
    const auto has_node = [&](const Group& group) {
      return std::ranges::count(group.nodes, disk.place.name, &Node::id) > 0;
    };
    if (disk.needs_operator) {
      add(disk, Level::kCritical, "disk_problem", "needs an operator", snapshot_sentence(disk));
    } else if (facts_.has(Unreadable::Part::kGroups) && std::ranges::none_of(facts_.groups, has_node)) {
      add(disk, Level::kWarning, "disk_waiting", "has no node, and waits in " + disk.zone,
          "The swarm leader has not begun to give it to another node. " + snapshot_sentence(disk));
    } else if (is_overdue(disk)) {
      add(disk, Level::kWarning, "disk_snapshot_old", "has no recent snapshot",
          fmt::format("{} The swarm leader should take one every {}. If its zone is lost, so are all later writes.",
                      snapshot_sentence(disk), count_text(facts_.disk_settings.snapshot_minutes, "minute")),
          "terrace events");
    } else if (!disk.why.empty()) {
      add(disk, Level::kNotice, "disk_problem", "has a problem", "");
    }
  }

  bool is_overdue(const KeptDisk& disk) const {
    const auto interval_s = static_cast<int64_t>(facts_.disk_settings.snapshot_minutes) * 60;
    if (interval_s == 0) return false;
    // A disk from another zone is a new volume.
    const int64_t start_s = std::max(disk.since, disk.arrived);
    const int64_t last_s = disk.snapshot.time >= start_s ? disk.snapshot.time : start_s + kFirstDiskSnapshot_s;
    return facts_.now_s - last_s > 2 * interval_s + kSnapshotSlack_s;
  }

  std::string snapshot_sentence(const KeptDisk& disk) const {
    if (disk.snapshot.id.empty()) return "It has no complete snapshot.";
    return fmt::format("Its last complete snapshot is {} old.", age_text(disk.snapshot.time, facts_.now_s));
  }

  void add(const KeptDisk& disk, Level level, const char* code, const std::string& predicate, const std::string& cause,
           const std::string& command = "") {
    problems_.push_back(disk_problem(disk, level, code, predicate, cause));
    if (!command.empty() && disk.command.empty()) problems_.back().command = command;
  }

  const ClusterFacts& facts_;
  const DiskBook& book_;
  std::vector<Problem> problems_;
};

}  // namespace

Problem disk_problem(const KeptDisk& disk, Problem::Level level, const char* code, const std::string& predicate,
                     const std::string& cause) {
  Problem problem{
      level,
      HealthArea::kApplications,
      code,
      fmt::format("The disk {}of {} {}", disk.volume.empty() ? "" : disk.volume + " ", disk.place.name, predicate),
      disk.why + (disk.why.empty() || cause.empty() ? "" : " ") + cause,
      disk.command.empty() ? "terrace apps volumes" : disk.command,
      {disk.place.name}};
  if (disk.state == DiskState::kMoving) problem.nodes.push_back(disk.move.successor);
  return problem;
}

std::vector<Problem> disk_problems(const ClusterFacts& facts) {
  return facts.disks ? DiskJudge(facts).run() : std::vector<Problem>();
}

bool is_part_of_handover(const ClusterFacts& facts, const Problem& problem) {
  const bool is_expected =
      problem.code == "node_not_in_swarm" || problem.code == "node_docker_start" || problem.code == "node_disk_missing";
  return is_expected && facts.disks &&
         std::ranges::all_of(problem.nodes, [&](const std::string& id) { return facts.disks->is_in_handover(id); });
}

}  // namespace terrace::node
