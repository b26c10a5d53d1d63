#include "cluster/edits/data_loss.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <ranges>

#include "cluster/data_requests.h"
#include "cluster/edits/node_changes.h"
#include "cluster/edits/node_volumes.h"
#include "cluster/running_versions.h"

namespace terrace::cluster {

namespace {

constexpr const char* kRenewalText = "AWS replaces running nodes to match the changed group, without a roll.";

std::string loss_line(const DataLoss& loss, std::string_view fate) {
  return fmt::format("  {} {} is {} ({} in the stack {})\n", loss.kind, loss.name, fate, loss.address, loss.stack);
}

// Returns how to keep the data, as lines, if etcd's group or a tainted object is among the losses.
std::string keeping_advice(const std::vector<DataLoss>& losses) {
  std::string text;
  const auto etcd = std::ranges::find_if(losses, &DataLoss::is_etcd_group);
  if (etcd != losses.end()) {
    text +=
        "etcd's data is deleted with its nodes. New nodes do not form a new etcd: they restore the newest "
        "snapshot, or wait for \"terrace etcd restore\".\n";
    if (etcd->is_requested)
      return text + "To keep the data, leave out -replace, and replace the nodes with \"terrace roll -all etcd\".\n";
  }
  const auto tainted = std::ranges::find_if(losses, &DataLoss::is_tainted);
  if (tainted == losses.end()) return text;
  return text +
         fmt::format("{} is marked as tainted. To keep it, remove the mark:\n  terrace -chdir=stacks/{} untaint '{}'\n",
                     tainted->name, tainted->stack, tainted->address);
}

std::string vanished_text(const std::vector<DataLoss>& vanished) {
  std::string text;
  for (const DataLoss& loss : vanished) text += loss_line(loss, "gone");
  text +=
      "\nThe state has these objects, but they were deleted outside of terrace. An apply creates empty ones under the "
      "same names. If you have a backup, restore it under the old name first, and plan again.";
  if (std::ranges::any_of(vanished, &DataLoss::is_database))
    text +=
        "\nFor a database that you have restored, run \"terrace database adopt\". An empty database has no logins. Run "
        "\"terrace apps secret rotate NAME database_url\" for each of its "
        "applications.";
  return text;
}

// Returns nullopt if no node of the group has a volume, so that AWS may choose.
Result<std::optional<SmallerGroup>> choose_leaving_nodes(const Cluster& cluster, const Group& group, int64_t size) {
  NodeVolumes fixed = TRY(volumes_on(cluster, group.nodes));
  if (fixed.empty()) return std::optional<SmallerGroup>();
  NodeVolumes movable = take_movable(fixed, TRY(read_for_guard(cluster, kAppsReport, "which volumes can move")));
  std::vector<Node> nodes = group.nodes;
  std::erase_if(nodes, [](const Node& node) { return node.lifecycle.starts_with("Terminat"); });
  std::ranges::stable_sort(nodes, std::greater(), [&](const Node& node) {
    return std::tuple(fixed.contains(node.id), movable[node.id].size(), node.in_service());
  });
  SmallerGroup smaller{group, size, {}};
  for (const Node& node : nodes | std::views::drop(size)) smaller.leaving.push_back(node.id);
  return std::optional(smaller);
}

// Adds the nodes that the plans may terminate.
Status<> add_shrinking_groups(Directory& directory, const Effects& effects, Losses& losses, std::vector<Node>& nodes) {
  const std::vector<std::string> shrinking = shrinking_groups(effects.plans);
  if (shrinking.empty()) return {};
  std::map<std::string, int64_t> sizes;
  if (effects.moves_volumes && wants_backups(directory.values())) sizes = smaller_groups(effects.plans);
  const std::vector<Group> groups = TRY(directory.groups());
  for (const Group& group : groups) {
    if (std::ranges::count(shrinking, group.name) == 0) continue;
    if (!sizes.contains(group.name)) {
      nodes.insert(nodes.end(), group.nodes.begin(), group.nodes.end());
      losses.has_shrinking_group =
          std::ranges::any_of(effects.plans, [](const auto& each) { return each.second->mode == plan::Mode::kNormal; });
    } else if (auto smaller = TRY(choose_leaving_nodes(directory.cluster(), group, sizes.at(group.name)))) {
      std::ranges::copy_if(group.nodes, std::back_inserter(nodes),
                           [&](const Node& node) { return std::ranges::count(smaller->leaving, node.id) > 0; });
      losses.smaller.push_back(std::move(*smaller));
      continue;
    }
    for (const Node& node : group.nodes) {
      if (!node.lifecycle.starts_with("Terminat")) losses.exposed.push_back(node.id);
    }
  }
  return {};
}

// Adds the nodes that AWS may replace after the plans, unless they leave anyway. Returns them.
Result<std::vector<Node>> add_renewed_groups(Directory& directory, const Plans& plans, Losses& losses,
                                             const std::vector<Node>& leaving) {
  const std::vector<std::string> renewed = renewed_groups(plans);
  std::vector<Node> nodes;
  if (renewed.empty()) return nodes;
  for (const Group& group : TRY(directory.groups())) {
    if (std::ranges::count(renewed, group.name) == 0) continue;
    for (const Node& node : group.nodes) {
      if (node.lifecycle.starts_with("Terminat") || std::ranges::count(leaving, node.id, &Node::id) > 0) continue;
      nodes.push_back(node);
      if (std::ranges::count(losses.exposed, node.id) == 0) losses.exposed.push_back(node.id);
    }
  }
  return nodes;
}

// A role whose group stays has lost its state. Its disks are in use.
Status<> add_disk_remains(Directory& directory, const Effects& effects, Losses& losses) {
  std::set<std::string> roles = effects.destroyed_roles;
  if (roles.empty()) return {};
  const std::set<std::string> removed = removed_groups(effects.plans);
  for (const Group& group : TRY(directory.groups())) {
    if (!removed.contains(group.name)) roles.erase(group.role);
  }
  if (!roles.empty()) losses.disks = TRY(find_disk_remains(directory.cluster(), roles));
  losses.given_up.insert(losses.disks.places.begin(), losses.disks.places.end());
  return {};
}

// Takes those out of the lost volumes that are on kept disks of nodes that get a successor.
Status<> take_kept(const Cluster& cluster, const std::set<std::string>& leaving, Losses& losses) {
  if (std::ranges::all_of(losses.volumes, [&](const auto& each) { return leaving.contains(each.first); })) return {};
  const DiskBook book = TRY(read_disk_book(cluster));
  for (auto& [instance, names] : losses.volumes) {
    if (leaving.contains(instance)) continue;
    const std::set<std::string> at_risk = book.at_risk(instance, names);
    for (const std::string& name : std::exchange(names, at_risk)) {
      if (!at_risk.contains(name)) losses.kept[instance].insert(name);
    }
  }
  std::erase_if(losses.volumes, [](const auto& each) { return each.second.empty(); });
  return {};
}

}  // namespace

Result<Losses> find_losses(Directory& directory, const Effects& effects) {
  Losses losses{.objects = data_losses(effects.plans), .vanished = vanished_holders(effects.plans)};
  TRY(add_disk_remains(directory, effects, losses));
  std::vector<Node> nodes;
  TRY(add_shrinking_groups(directory, effects, losses, nodes));
  std::set<std::string> leaving;  // without a successor
  for (const Node& node : nodes) leaving.insert(node.id);
  const std::vector<Node> renewed = TRY(add_renewed_groups(directory, effects.plans, losses, nodes));
  nodes.insert(nodes.end(), effects.terminated.begin(), effects.terminated.end());
  std::erase_if(nodes, [](const Node& node) { return node.role == "etcd"; });  // they run no tasks
  if (nodes.empty() && renewed.empty()) return losses;
  const Cluster& cluster = directory.cluster();
  losses.volumes = TRY(volumes_on(cluster, nodes));
  // Nothing is moved off the nodes of a group that AWS chooses from, or that is destroyed.
  if (!losses.volumes.empty() && effects.moves_volumes && !losses.has_shrinking_group) {
    const std::optional<AppsReport> report = TRY(read_for_guard(cluster, kAppsReport, "which volumes can move"));
    losses.moved = take_movable(losses.volumes, report);
    losses.stuck = failed_moves(losses.moved, report);
  }
  for (const auto& [instance, names] : TRY(volumes_on(cluster, renewed))) {
    losses.volumes[instance] = names;
    losses.moved.erase(instance);
    losses.stuck.erase(instance);
    losses.has_renewed_group = true;
  }
  TRY(take_kept(cluster, leaving, losses));
  for (const std::string& instance : losses.exposed) {
    if (leaving.contains(instance) && losses.volumes.contains(instance)) losses.given_up.insert(instance);
  }
  return losses;
}

std::string kept_list(const Losses& losses) {
  return fmt::format(
      "{}These volumes stay on their disks, which go to the new nodes. Their services are down until then.\n{}",
      losses.has_renewed_group ? kRenewalText + std::string(" ") : "", volume_lines(losses.kept));
}

std::string move_list(const Losses& losses) {
  std::string text = "These volumes move to other nodes. Their services stop while the last changes are copied.\n" +
                     volume_lines(losses.moved);
  if (losses.stuck.empty()) return text;
  return text + "The last move of these has failed. If it fails again, -allow-data-loss deletes them.\n" +
         volume_lines(losses.stuck);
}

std::string loss_list(const Losses& losses) {
  std::string text;
  for (const DataLoss& loss : losses.objects) text += loss_line(loss, loss.is_replaced ? "replaced" : "deleted");
  if (losses.volumes.empty()) return text + remains_lines(losses.disks);
  if (losses.has_renewed_group) text += fmt::format("  {}\n", kRenewalText);
  if (losses.has_shrinking_group) text += "  AWS chooses which nodes to terminate when a group shrinks.\n";
  return text + "  These volumes are deleted with their nodes:\n" + volume_lines(losses.volumes) +
         remains_lines(losses.disks);
}

Diagnostics loss_warnings(const Losses& losses, bool destroys) {
  Diagnostics diagnostics;
  if (!losses.vanished.empty()) diagnostics.warning("Data is gone", vanished_text(losses.vanished));
  if (!losses.moved.empty()) diagnostics.warning("This plan moves volumes", move_list(losses));
  if (!losses.kept.empty()) diagnostics.warning("This plan replaces nodes that have volumes", kept_list(losses));
  if (!losses.deletes_data()) return diagnostics;
  const std::string advice = destroys ? "" : keeping_advice(losses.objects);
  diagnostics.warning("This plan deletes data",
                      fmt::format("{}\n{}Deleted data cannot be recovered.{}", loss_list(losses), advice,
                                  destroys || !advice.empty() ? "" : " To keep it, undo the edit that causes this."));
  return diagnostics;
}

Status<> require_consent(const Values& values, const Losses& losses, Consent consent, std::string_view subject) {
  if (!losses.deletes_data()) return {};
  return consent.allow(values, {fmt::format("This {} deletes data, which needs -allow-data-loss", subject),
                                loss_list(losses), keeping_advice(losses.objects)});
}

Status<> require_consent_to_plans(Directory& directory, Losses losses, Consent consent) {
  // A group that timed out in its first apply is tainted. It holds data only once it has nodes.
  const auto tainted =
      std::ranges::find_if(losses.objects, [](const DataLoss& loss) { return loss.is_etcd_group && loss.is_tainted; });
  if (tainted != losses.objects.end()) {
    const std::vector<Group> groups = TRY(directory.groups("etcd"));
    if (std::ranges::any_of(groups, [&](const Group& one) { return one.name == tainted->name && !one.nodes.empty(); }))
      TRY(consent.allow(directory.values(), {.summary = "etcd's autoscaling group is tainted, and has running nodes",
                                             .advice = keeping_advice({*tainted}),
                                             .is_always_protected = true}));
    losses.objects.erase(tainted);
  }
  return require_consent(directory.values(), losses, consent, "plan");
}

Task<Status<>> check_termination(DurableStore& store, const Losses& approved, std::vector<std::string> instances) {
  Result<NodeVolumes> volumes = co_await read_latest_volumes(store);
  if (!volumes.ok()) co_return Failure{volumes.error()};
  DiskBook book;
  if (!approved.kept.empty()) {
    const Result<Stored<DiskBook>> stored = co_await kDiskBook.read(store);
    if (!stored.ok()) co_return Failure{action_failed("Reading which disks are kept", stored.error())};
    book = stored->value.value_or(DiskBook());
  }
  NodeVolumes unlisted;
  for (const std::string& instance : instances) {
    const std::set<std::string> at_risk = book.at_risk(instance, (*volumes)[instance]);
    for (const std::string& name : (*volumes)[instance]) {
      if (lists(approved.kept, instance, name) && !at_risk.contains(name)) continue;
      const bool is_successor = approved.restarted.contains(name) && !lists(approved.moved, instance, name);
      if (!is_successor && !lists(approved.volumes, instance, name)) unlisted[instance].insert(name);
    }
  }
  if (unlisted.empty()) co_return Status<>();
  co_return refuse(
      "A node has a volume that was not listed for deletion",
      volume_lines(unlisted) +
          "\nThe node was not terminated. Run the same command again, which moves the volume or asks about it.");
}

Status<> check_termination(const Cluster& cluster, const Losses& approved, const std::vector<std::string>& instances) {
  return cluster.loop.run(check_termination(*cluster.bucket, approved, instances));
}

Question loss_question(const Values& values, const Losses& losses) {
  return {"Apply",
          losses.deletes_data() ? "Do you really want to perform these actions, and delete this data?"
                                : "Do you really want to perform these actions, without the data that is gone?",
          "", values.name};
}

}  // namespace terrace::cluster
