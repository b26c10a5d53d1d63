#include "cluster/nodes/autorepair.h"

#include <fmt/format.h>
#include <algorithm>
#include "base/age.h"
#include "base/text.h"
#include "cluster/cluster_lock.h"
#include "cluster/edits/node_volumes.h"
#include "cluster/etcd/etcd_data.h"
#include "cluster/kept_disks.h"
#include "cluster/may_change.h"
#include "cluster/nodes/roll_effects.h"
#include "cluster/nodes/volume_moves.h"
#include "cluster/running_versions.h"

namespace terrace::cluster {

namespace {

Failure<Error> no_such_node(const std::string& id) {
  return refuse(fmt::format("There is no node \"{}\"", id),
                "Give an instance ID of this cluster. To list them, run \"terrace nodes\".");
}

// Fails unless the node may be terminated.
Result<RepairView> check_replaceable(Directory& directory, const std::string& id) {
  RepairView view = TRY(read_repairs(directory));
  const Node* node = view.find(id);
  if (node == nullptr) return no_such_node(id);
  if (node->lifecycle.starts_with("Terminat"))
    return refuse(id + " is already terminating", "Its group launches the new node by itself.");
  if (node->role != "etcd" || TRY(read_etcd_data(directory.cluster(), view.facts)).empty_nodes.contains(id))
    return view;
  if (!view.etcd_works())
    return refuse("etcd may need the data of " + id,
                  "No recent report shows a quorum. Nothing was changed. Run \"terrace etcd status\".");
  const bool votes = std::ranges::any_of(view.facts.etcd->members, [&](const MemberReport& each) {
    return each.member.name == id && each.member.healthy && !each.member.learner;
  });
  if (!votes) return view;
  return refuse(id + " is a healthy member of etcd",
                "Nothing was changed. To replace members, run \"terrace roll -all etcd\".");
}

// Takes the volumes out of Losses::moved if their copy has failed before, and their disk brings them all.
bool leave_on_disk(const DiskBook& book, const std::string& id, Losses& losses) {
  if (losses.stuck.empty() || !book.at_risk(id, losses.moved[id]).empty()) return false;
  losses.kept[id].merge(losses.moved[id]);
  losses.moved.clear();
  losses.stuck.clear();
  return true;
}

std::string fate_of_disks(const DiskBook& book, const std::string& id, const Losses& losses) {
  if (!losses.kept.empty()) return "Its data disk goes to another node. Its other disks are deleted.";
  const KeptDisk* disk = book.disk_of(Place(id));
  if (disk != nullptr && disk->has_copies() && disk->is_protected)
    return "Its data disk is kept while a volume needs it. Its other disks are deleted.";
  return "Its disks are deleted.";
}

}  // namespace

const Node* RepairView::find(const std::string& id) const {
  for (const Group& group : facts.groups) {
    const auto found = std::ranges::find(group.nodes, id, &Node::id);
    if (found != group.nodes.end()) return &*found;
  }
  return nullptr;
}

bool RepairView::etcd_works() const {
  const Verdict verdict = judge_health(facts).about({HealthArea::kEtcd});
  return std::ranges::none_of(verdict.problems, [](const Problem& each) {
    return each.level == Problem::Level::kCritical || each.level == Problem::Level::kUnknown;
  });
}

Result<RepairView> read_repairs(Directory& directory) {
  TRY(directory.connect());
  RepairView view;
  view.facts = TRY(directory.until_signal(
      read_health_facts(directory.aws(), directory.values(), directory.bucket("cloudinit"), HealthDepth::kNodes)));
  for (const Unreadable& each : view.facts.unreadable) {
    if (each.part == Unreadable::Part::kGroups) return refuse("Cannot read the cluster's node groups", each.why);
  }
  if (view.facts.groups.empty()) return Failure{no_nodes(directory, "")};
  Result<Stored<RepairRecord>> stored = unless_no_bucket(directory.cluster().read(kRepairs));
  if (!stored.ok() && stored.error().code == Error::kDamaged)
    stored.error().message = "The record of auto-repair is damaged";
  view.record = TRY(stored).value.value_or(RepairRecord());
  view.facts.repairs = view.record;
  return view;
}

Status<> pause_autorepair(Directory& directory, const std::string& target, const std::string& why) {
  TRY(may_change(directory));
  const RepairView view = TRY(read_repairs(directory));
  const bool is_for_all = target == kAllNodes;
  if (!is_for_all && view.find(target) == nullptr) return no_such_node(target);
  const RepairRecord paused = TRY(directory.cluster().update(kRepairs, [&](RepairRecord& record) {
    std::erase_if(record.pauses,
                  [&](const auto& each) { return each.first != kAllNodes && view.find(each.first) == nullptr; });
    record.pauses[target] = {directory.cluster().who, why, view.facts.now_s};
  }));
  for (const NodeReplacement& each : paused.replacements) {
    if (each.state != NodeReplacement::State::kPending || view.find(each.instance) == nullptr) continue;
    if (each.instance == target)
      return refuse("The replacement of " + target + " has already begun",
                    "The pause is stored, but the node's group is about to terminate it.");
    if (is_for_all) directory.reporter.say(fmt::format("The replacement of {} has already begun.", each.instance));
  }
  directory.reporter.say(fmt::format("Auto-repair is paused for {}. To resume it, run \"terrace autorepair resume{}\".",
                                     is_for_all ? "all nodes" : target, is_for_all ? "" : " " + target));
  return {};
}

Status<> resume_autorepair(Directory& directory, const std::string& target) {
  TRY(may_change(directory));
  const RepairView view = TRY(read_repairs(directory));
  const bool is_for_all = target == kAllNodes;
  const auto& pauses = view.record.pauses;
  if (!is_for_all && !pauses.contains(target) && view.find(target) == nullptr) return no_such_node(target);
  if (!is_for_all && pauses.contains(kAllNodes))
    return refuse("Auto-repair is paused for all nodes",
                  "It cannot be resumed for a single node. To resume it for all, run \"terrace autorepair resume\".");
  TRY(directory.cluster().update(kRepairs, [&](RepairRecord& record) {
    if (is_for_all) {
      resume_repairs(record);
    } else {
      record.pauses.erase(target);
    }
  }));
  directory.reporter.say(fmt::format("Resumed auto-repair for {}.", is_for_all ? "all nodes" : target));
  return {};
}

Status<> replace_failed_node(Directory& directory, const std::string& id, Consent consent) {
  TRY(may_change(directory));
  ClusterLock lock(directory.cluster(), directory.reporter);
  TRY(lock.acquire("autorepair replace"));
  const RepairView view = TRY(check_replaceable(directory, id));
  const bool has_target = std::ranges::any_of(view.facts.groups, [&](const Group& group) {
    return group.role != "etcd" &&
           std::ranges::any_of(group.nodes, [&](const Node& node) { return node.id != id && node.in_service(); });
  });
  Losses losses = TRY(find_losses(directory, {{}, {*view.find(id)}, has_target}));
  const bool runs_tasks = view.find(id)->role != "etcd";
  const DiskBook book = runs_tasks ? TRY(read_disk_book(directory.cluster())) : DiskBook();
  const bool moves_volumes = runs_tasks && !leave_on_disk(book, id, losses);
  TRY(require_consent(directory.values(), losses, consent, "replacement"));
  if (!losses.empty()) {
    const Cluster& cluster = directory.cluster();
    const std::optional<AppsReport> report = TRY(read_for_guard(cluster, kAppsReport, "which volumes have a backup"));
    directory.reporter.say("This replacement deletes data.\n" + loss_list(losses) +
                           backup_lines(losses.volumes, report, whole_seconds(cluster.aws_time())));
  }
  if (!losses.moved.empty()) directory.reporter.say(move_list(losses));
  if (!losses.kept.empty()) directory.reporter.say(kept_list(losses));
  const std::string loss = fate_of_disks(book, id, losses);
  if (!consent.auto_approve) {
    TRY(lock.confirm({"Replacement", fmt::format("Do you want to terminate the {} node {}?", view.find(id)->role, id),
                      loss, losses.empty() ? "" : directory.values().name}));
    TRY(may_change(directory));  // the question may have been open for long
    TRY(check_replaceable(directory, id));
  }
  if (moves_volumes)
    TRY(move_volumes_off(directory.cluster(), directory.reporter, &lock, losses, {id}, consent.allow_data_loss));
  TRY(directory.reporter.check_interrupt());
  if (runs_tasks) TRY(check_termination(directory.cluster(), losses, {id}));
  TRY(terminate_node(directory.cluster(), id, false));
  directory.reporter.say(fmt::format("{} is terminating, and its group launches a new node. {}", id, loss));
  return {};
}

}  // namespace terrace::cluster
