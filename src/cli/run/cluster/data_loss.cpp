#include "cli/run/cluster/data_loss.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/run/cluster/nodes.h"
#include "cli/run/signals.h"
#include "cluster/nodes/node_volumes.h"

namespace terrace::cli {

namespace {

constexpr const char* kDeletesData = "This plan deletes data";

std::string loss_list(const PlannedLosses& losses) {
  std::string text;
  for (const cluster::DataLoss& loss : losses.objects) {
    text += fmt::format("  {} {} is {} ({} in the stack {})\n", loss.kind, loss.name,
                        loss.is_replaced ? "replaced" : "deleted", loss.address, loss.stack);
  }
  if (losses.volumes.empty()) return text;
  return text + "  AWS chooses which nodes to terminate when a group shrinks. Their volumes are deleted with them:\n" +
         cluster::volume_lines(losses.volumes);
}

std::string loss_advice(const std::vector<cluster::DataLoss>& losses) {
  std::string text;
  const auto etcd = std::ranges::find_if(losses, &cluster::DataLoss::is_etcd_group);
  if (etcd != losses.end()) {
    text +=
        "etcd's data is deleted with its nodes. New nodes do not form a new etcd: they wait for \"terrace etcd "
        "restore\".\n";
    if (etcd->is_requested)
      return text + "To keep the data, leave out -replace, and replace the nodes with \"terrace roll etcd\".";
  }
  const auto tainted = std::ranges::find_if(losses, &cluster::DataLoss::is_tainted);
  if (tainted == losses.end())
    return text + "Deleted data cannot be recovered. To keep the data, undo the edit that causes this.";
  return text +
         fmt::format("{} is marked as tainted. To keep it, remove the mark:\n  terrace -chdir=stacks/{} untaint '{}'",
                     tainted->name, tainted->stack, tainted->address);
}

// Else the apply would stop at such an object, after it has deleted its names, rules and policies.
void refuse_protected(const std::vector<cluster::Protection>& protections, Diagnostics& diagnostics) {
  std::string lines;
  std::set<std::string> settings;
  for (const cluster::Protection& each : protections) {
    lines += fmt::format("  {}: {} {}\n", each.stack, each.id, each.why);
    const bool is_database = each.kind == cluster::Protection::Kind::kDatabase;
    settings.insert(is_database ? "rds_deletion_protection = false" : "buckets_force_destroy = true");
  }
  diagnostics.error("This plan deletes objects that are protected",
                    fmt::format("{}\nNothing was changed. To delete them, undo the edit, apply {}, and make the edit "
                                "again. In a stack of your own, set deletion_protection or force_destroy instead.",
                                lines, fmt::join(settings, " and ")));
}

// Returns whether the group has nodes. Prints the error and returns nullopt if AWS cannot be read.
std::optional<bool> etcd_group_has_nodes(Context& context, ClusterAccess& access, const std::string& name) {
  if (!access.connect()) return std::nullopt;
  const auto groups = groups_of(context, access, "etcd");
  if (!groups) return std::nullopt;
  return std::ranges::any_of(*groups,
                             [&](const cluster::Group& one) { return one.name == name && !one.nodes.empty(); });
}

}  // namespace

std::optional<PlannedLosses> find_losses(Context& context, ClusterAccess& access, const cluster::Plans& plans) {
  PlannedLosses losses{cluster::data_losses(plans)};
  if (!losses.objects.empty()) {
    if (!access.connect()) return std::nullopt;
    auto protections = run_until_signal(context, cluster::find_protections(access.aws(), plans));
    if (!protections) return std::nullopt;
    losses.protections = std::move(*protections);
  }
  const std::vector<std::string> shrinking = cluster::shrinking_groups(plans);
  if (shrinking.empty()) return losses;
  const auto groups = access.connect() ? groups_of(context, access, "") : std::nullopt;
  if (!groups) return std::nullopt;
  std::vector<cluster::Node> nodes;
  for (const cluster::Group& group : *groups) {
    if (std::ranges::count(shrinking, group.name) > 0)
      nodes.insert(nodes.end(), group.nodes.begin(), group.nodes.end());
  }
  Result<NodeVolumes> volumes = cluster::volumes_on(access.cluster(), nodes);
  if (!context.check(volumes)) return std::nullopt;
  losses.volumes = std::move(*volumes);
  return losses;
}

Diagnostics data_loss_warning(const PlannedLosses& losses) {
  Diagnostics diagnostics;
  if (!losses.empty()) diagnostics.warning(kDeletesData, loss_list(losses) + "\n" + loss_advice(losses.objects));
  return diagnostics;
}

Diagnostics destroy_warning(const cluster::Plans& plans) {
  const PlannedLosses losses{cluster::data_losses(plans, plan::Mode::kDestroy)};
  Diagnostics diagnostics;
  if (!losses.empty()) diagnostics.warning(kDeletesData, loss_list(losses) + "\nDeleted data cannot be recovered.");
  return diagnostics;
}

bool approve_data_loss(Context& context, ClusterAccess& access, PlannedLosses losses, const RunFlags& flags,
                       Diagnostics& diagnostics) {
  const Diagnostics warning = data_loss_warning(losses);
  if (losses.empty()) return true;
  if (!losses.protections.empty()) {
    refuse_protected(losses.protections, diagnostics);
    return false;
  }
  const std::string& name = access.values().name;
  if (!flags.auto_approve) {
    context.show(warning);
    if (approve(context, "Do you really want to perform these actions, and delete this data?",
                fmt::format("  Enter the cluster's name, {}, to confirm.", name), name))
      return true;
    context.print("Apply cancelled. Nothing was changed.\n");
    return false;
  }
  const auto tainted = std::ranges::find_if(
      losses.objects, [](const cluster::DataLoss& loss) { return loss.is_etcd_group && loss.is_tainted; });
  if (tainted != losses.objects.end() && !flags.allow_data_loss) {
    const std::optional<bool> has_nodes = etcd_group_has_nodes(context, access, tainted->name);
    if (!has_nodes) return false;
    if (*has_nodes) {
      diagnostics.error("etcd's autoscaling group is tainted, and has running nodes",
                        fmt::format("Nothing was changed.\n\n{}\n\nTo replace it anyway, add -allow-data-loss.",
                                    loss_advice({*tainted})));
      return false;
    }
    losses.objects.erase(tainted);
  }
  if (!losses.empty() && !flags.allow_data_loss && access.values().flag("protect_data")) {
    diagnostics.error("This plan deletes data, which needs -allow-data-loss",
                      fmt::format("{}\nThe cluster {} has protect_data = true. Nothing was changed.\n{}\n\nTo delete "
                                  "the data, run the command again with -allow-data-loss.",
                                  loss_list(losses), name, loss_advice(losses.objects)));
    return false;
  }
  diagnostics.append(warning);
  return true;
}

}  // namespace terrace::cli
