// Chooses the node that takes a waiting disk.
#include <algorithm>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/users.h"
#include "docker/placement.h"
#include "node/apps/disks/disk_pass.h"

namespace terrace::node {

namespace {

constexpr int64_t kAvoidedSeconds = 300;
// One service's constraints, or a long run, must not keep all volumes of a disk away for good.
constexpr int64_t kBetterNodeWaitSeconds = 600;
constexpr size_t kMaxMisfitsNamed = 3;

}  // namespace

// Only a job that changes files. A backup fails by itself.
bool DiskPass::has_job(const Place& place) const {
  return std::ranges::any_of(view_.jobs.jobs, [&](const DataJob& job) {
    if (!job.is_active() || job.request.kind == DataJobKind::kBackup || job.request.kind == DataJobKind::kCheck)
      return false;
    return job.from == place || std::ranges::any_of(job.steps, [&](const DataStep& each) {
             return each.place == place && !each.volumes.empty();
           });
  });
}

bool DiskPass::has_run(const std::string& instance) const {
  const DockerView& docker = view_.swarm.docker;
  const SwarmNode* node = view_.swarm.node_of(instance);
  return node != nullptr && std::ranges::any_of(docker.tasks, [&](const SwarmTask& task) {
           return task.node_id == node->id && task.spec.labels.contains(kRunLabel) && task.may_still_run();
         });
}

// Returns a predicate that says why an instance can't take the disk, or an empty string.
std::string DiskPass::misfit(const KeptDisk& disk, const std::string& instance) const {
  const GroupView* group = view_.groups.find(disk.role);
  if (group == nullptr || group->find(instance) == nullptr || !is_in_service(instance)) return "is not in service";
  if (taken_.contains(Place(instance)) || has_job(Place(instance))) return "has volumes";
  for (const KeptDisk& other : disks_) {
    if (&other != &disk && other.move.successor == instance) return "takes another disk";
    if (other.place.name != instance) continue;
    if (other.former != Place() || other.is_away()) return "has volumes";
    if (other.state == DiskState::kLost) return "has a broken disk";
    if (!other.spare.empty()) return "must be rolled first";
  }
  const SwarmNode* node = view_.swarm.node_of(instance);
  const DiskAnswer* answer = answer_of(instance);
  const auto given = book_.orders.find(instance);
  if (given != book_.orders.end() && given->second.volume.empty() && has_obeyed(instance)) return {};
  if (node == nullptr || !node->is_schedulable()) return "is not ready";
  if (answer == nullptr) return "does not respond, or must be rolled first";
  if (!answer->has_volumes) return "must be rolled first";
  const bool has_own = given == book_.orders.end() ? !answer->mounted.empty() : answer->mounted == given->second.volume;
  return has_own ? "" : "is not ready";
}

// Returns a predicate that says why a node that fits is a bad choice, or an empty string.
std::string DiskPass::drawback(const KeptDisk& disk, const std::string& instance) const {
  const SwarmNode* node = view_.swarm.node_of(instance);
  if (node == nullptr) return {};
  std::map<std::string, std::set<std::string>> placed;  // the services of each application
  for (const VolumeCopy& copy : view_.ledger.copies) {
    if (copy.place != disk.place || copy.state == CopyState::kUnused) continue;
    for (const auto& [service, nodes] : copy.services) placed[copy.app].insert(service);
  }
  for (const auto& [app, services] : placed) {
    for (const VolumeUser& user : users_in(view_.swarm.docker.services, app)) {
      if (services.contains(user.name) && !satisfies(*node, user.constraints))
        return fmt::format("does not meet the constraints of {} in {}", user.name, app);
    }
  }
  return has_run(instance) ? "has a run" : "";
}

std::string DiskPass::choose_successor(const KeptDisk& disk) const {
  const GroupView* group = view_.groups.find(disk.role);
  if (group == nullptr) return {};
  std::set<std::tuple<bool, int64_t, bool, std::string>> choices;
  for (const Instance& each : group->instances) {
    const int64_t failed = disk.avoided.contains(each.id) ? disk.avoided.at(each.id) : 0;
    if (!misfit(disk, each.id).empty() || (failed != 0 && now_ - failed < kAvoidedSeconds)) continue;
    // A node that has given its disk away is about to be terminated.
    if (answer_of(each.id)->mounted.empty()) continue;
    const bool is_bad = !drawback(disk, each.id).empty();
    if (!is_bad || now_ - disk.since >= kBetterNodeWaitSeconds)
      choices.emplace(is_bad, failed, each.zone != disk.zone, each.id);
  }
  return choices.empty() ? "" : std::get<std::string>(*choices.begin());
}

void DiskPass::find_successor(KeptDisk& disk) {
  std::erase_if(disk.avoided, [&](const auto& each) { return listed(each.first) == nullptr; });
  if (disk.former != Place() || has_job(disk.place))
    return explain(disk, "It waits until a job on its data has ended.");
  const std::string successor = choose_successor(disk);
  if (successor.empty()) return explain_wait(disk);
  begin_move(disk, successor, "");
}

void DiskPass::explain_wait(KeptDisk& disk) {
  const GroupView none;
  const GroupView& group = view_.groups.find(disk.role) != nullptr ? *view_.groups.find(disk.role) : none;
  std::vector<std::string> reasons;
  int joined = 0;
  bool may_pass = false;
  for (const Instance& each : group.instances) {
    if (!is_in_service(each.id) || view_.swarm.node_of(each.id) == nullptr) continue;
    ++joined;
    std::string why = misfit(disk, each.id);
    may_pass =
        may_pass || why.empty() || (!taken_.contains(Place(each.id)) && !view_.swarm.reach(Place(each.id)).is_ready());
    if (why.empty()) why = drawback(disk, each.id);
    if (why.empty()) why = disk.avoided.contains(each.id) ? "has failed to take it" : "has no disk";
    if (reasons.size() < kMaxMisfitsNamed) reasons.push_back(each.id + " " + why);
  }
  const std::string nodes = reasons.empty() ? "" : fmt::format(" ({})", fmt::join(reasons, "; "));
  const std::string wanted = fmt::format("It waits for a node of {} without volumes{}.", disk.role, nodes);
  if (joined < group.desired) return explain(disk, wanted + " The group is starting one.");
  if (may_pass) return explain(disk, wanted, disk.avoided.empty() ? "" : recover_command(disk));
  if (disk.role == "worker" && group.is_automatic && group.desired < group.max) {
    plan_.shortage = fmt::format("the disk of {} waits for a worker", disk.place.name);
    return explain(disk, wanted + " The group will grow.");
  }
  explain(disk, fmt::format("{} Raise {}_size in cluster.tfvars by one.", wanted, disk.role), "terrace up " + disk.role,
          true);
}

}  // namespace terrace::node
