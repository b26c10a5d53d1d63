#include "cluster/run/data_loss.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/nodes/node_volumes.h"

namespace terrace::cluster {

namespace {

constexpr const char* kDeletesData = "This plan deletes data";

std::string loss_list(const PlannedLosses& losses) {
  std::string text;
  for (const DataLoss& loss : losses.objects) {
    text += fmt::format("  {} {} is {} ({} in the stack {})\n", loss.kind, loss.name,
                        loss.is_replaced ? "replaced" : "deleted", loss.address, loss.stack);
  }
  if (losses.volumes.empty()) return text;
  return text + "  AWS chooses which nodes to terminate when a group shrinks. Their volumes are deleted with them:\n" +
         volume_lines(losses.volumes);
}

std::string loss_advice(const std::vector<DataLoss>& losses) {
  std::string text;
  const auto etcd = std::ranges::find_if(losses, &DataLoss::is_etcd_group);
  if (etcd != losses.end()) {
    text +=
        "etcd's data is deleted with its nodes. New nodes do not form a new etcd: they wait for \"terrace etcd "
        "restore\".\n";
    if (etcd->is_requested)
      return text + "To keep the data, leave out -replace, and replace the nodes with \"terrace roll etcd\".";
  }
  const auto tainted = std::ranges::find_if(losses, &DataLoss::is_tainted);
  if (tainted == losses.end())
    return text + "Deleted data cannot be recovered. To keep the data, undo the edit that causes this.";
  return text +
         fmt::format("{} is marked as tainted. To keep it, remove the mark:\n  terrace -chdir=stacks/{} untaint '{}'",
                     tainted->name, tainted->stack, tainted->address);
}

// Else the apply would stop at such an object, after it has deleted its names, rules and policies.
Failure<Error> refuse_protected(const std::vector<Protection>& protections) {
  std::string lines;
  std::set<std::string> settings;
  for (const Protection& each : protections) {
    lines += fmt::format("  {}: {} {}\n", each.stack, each.id, each.why);
    const bool is_database = each.kind == Protection::Kind::kDatabase;
    settings.insert(is_database ? "rds_deletion_protection = false" : "buckets_force_destroy = true");
  }
  return refuse("This plan deletes objects that are protected",
                fmt::format("{}\nNothing was changed. To delete them, undo the edit, apply {}, and make the edit "
                            "again. In a stack of your own, set deletion_protection or force_destroy instead.",
                            lines, fmt::join(settings, " and ")));
}

}  // namespace

Result<PlannedLosses> find_losses(Directory& directory, const Plans& plans) {
  PlannedLosses losses{data_losses(plans)};
  if (!losses.objects.empty()) {
    TRY(directory.connect());
    losses.protections = TRY(directory.until_signal(find_protections(directory.aws(), plans)));
  }
  const std::vector<std::string> shrinking = shrinking_groups(plans);
  if (shrinking.empty()) return losses;
  const std::vector<Group> groups = TRY(directory.groups());
  std::vector<Node> nodes;
  for (const Group& group : groups) {
    if (std::ranges::count(shrinking, group.name) > 0)
      nodes.insert(nodes.end(), group.nodes.begin(), group.nodes.end());
  }
  losses.volumes = TRY(volumes_on(directory.cluster(), nodes));
  return losses;
}

Diagnostics data_loss_warning(const PlannedLosses& losses) {
  Diagnostics diagnostics;
  if (!losses.empty()) diagnostics.warning(kDeletesData, loss_list(losses) + "\n" + loss_advice(losses.objects));
  return diagnostics;
}

Diagnostics destroy_warning(const Plans& plans) {
  const PlannedLosses losses{data_losses(plans, plan::Mode::kDestroy)};
  Diagnostics diagnostics;
  if (!losses.empty()) diagnostics.warning(kDeletesData, loss_list(losses) + "\nDeleted data cannot be recovered.");
  return diagnostics;
}

Result<Diagnostics> approve_data_loss(Directory& directory, PlannedLosses losses, bool auto_approve,
                                      bool allow_data_loss) {
  Diagnostics warning = data_loss_warning(losses);
  if (losses.empty()) return warning;
  if (!losses.protections.empty()) return refuse_protected(losses.protections);
  const std::string& name = directory.values().name;
  if (!auto_approve) {
    TRY(directory.reporter.check(warning));
    TRY(directory.reporter.confirm(
        {"Apply", "Do you really want to perform these actions, and delete this data?", "", name}));
    return Diagnostics();
  }
  if (allow_data_loss) return warning;
  const auto tainted =
      std::ranges::find_if(losses.objects, [](const DataLoss& loss) { return loss.is_etcd_group && loss.is_tainted; });
  if (tainted != losses.objects.end()) {
    const std::vector<Group> groups = TRY(directory.groups("etcd"));
    if (std::ranges::any_of(groups, [&](const Group& one) { return one.name == tainted->name && !one.nodes.empty(); }))
      return refuse("etcd's autoscaling group is tainted, and has running nodes",
                    fmt::format("Nothing was changed.\n\n{}\n\nTo replace it anyway, add -allow-data-loss.",
                                loss_advice({*tainted})));
    losses.objects.erase(tainted);
  }
  if (losses.empty() || !directory.values().flag("protect_data")) return warning;
  return refuse("This plan deletes data, which needs -allow-data-loss",
                fmt::format("{}\nThe cluster {} has protect_data = true. Nothing was changed.\n{}\n\nTo delete "
                            "the data, run the command again with -allow-data-loss.",
                            loss_list(losses), name, loss_advice(losses.objects)));
}

}  // namespace terrace::cluster
