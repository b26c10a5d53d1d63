#include "cli/run/data_loss.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/run/nodes.h"
#include "cluster/data_holders.h"

namespace terrace::cli {

namespace {

std::string loss_list(const std::vector<cluster::DataLoss>& losses) {
  std::string text;
  for (const cluster::DataLoss& loss : losses) {
    text += fmt::format("  {} {} is {} ({} in the stack {})\n", loss.kind, loss.name,
                        loss.is_replaced ? "replaced" : "deleted", loss.address, loss.stack);
  }
  return text;
}

std::string loss_advice(const std::vector<cluster::DataLoss>& losses) {
  std::string text;
  const auto etcd = std::ranges::find_if(losses, &cluster::DataLoss::is_etcd_group);
  if (etcd != losses.end()) {
    text +=
        "etcd's data goes with its nodes. New nodes do not form a new etcd: they wait for \"terrace etcd restore\".\n";
    if (etcd->is_requested)
      return text + "To keep the data, leave out -replace, and replace the nodes with \"terrace roll etcd\".";
  }
  const auto tainted = std::ranges::find_if(losses, &cluster::DataLoss::is_tainted);
  if (tainted == losses.end())
    return text + "Deleted data does not come back. To keep it, undo the edit that causes this.";
  return text +
         fmt::format("{} is marked as tainted. To keep it, remove the mark:\n  terrace -chdir=stacks/{} untaint '{}'",
                     tainted->name, tainted->stack, tainted->address);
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

Diagnostics data_loss_warning(const cluster::Plans& plans) {
  Diagnostics diagnostics;
  const std::vector<cluster::DataLoss> losses = cluster::data_losses(plans);
  if (!losses.empty()) diagnostics.warning("This plan deletes data", loss_list(losses) + "\n" + loss_advice(losses));
  return diagnostics;
}

bool approve_data_loss(Context& context, ClusterAccess& access, const cluster::Plans& plans, const RunFlags& flags,
                       Diagnostics& diagnostics) {
  std::vector<cluster::DataLoss> losses = cluster::data_losses(plans);
  if (losses.empty()) return true;
  const std::string& name = access.values().name;
  if (!flags.auto_approve) {
    context.show(data_loss_warning(plans));
    if (approve(context, "Do you really want to perform these actions, and delete this data?",
                fmt::format("  Enter the cluster's name, {}, to confirm.", name), name))
      return true;
    context.print("Apply cancelled. Nothing was changed.\n");
    return false;
  }
  const auto tainted =
      std::ranges::find_if(losses, [](const cluster::DataLoss& loss) { return loss.is_etcd_group && loss.is_tainted; });
  if (tainted != losses.end() && !flags.allow_data_loss) {
    const std::optional<bool> has_nodes = etcd_group_has_nodes(context, access, tainted->name);
    if (!has_nodes) return false;
    if (*has_nodes) {
      diagnostics.error("etcd's autoscaling group is tainted, and has running nodes",
                        fmt::format("Nothing was changed.\n\n{}\n\nTo replace it all the same, add -allow-data-loss.",
                                    loss_advice({*tainted})));
      return false;
    }
    losses.erase(tainted);
  }
  if (!losses.empty() && !flags.allow_data_loss && access.values().flag("protect_data")) {
    diagnostics.error("This plan deletes data, which needs -allow-data-loss",
                      fmt::format("{}\nThe cluster {} has protect_data = true. Nothing was changed.\n{}\n\nTo delete "
                                  "the data, run the command again with -allow-data-loss.",
                                  loss_list(losses), name, loss_advice(losses)));
    return false;
  }
  diagnostics.append(data_loss_warning(plans));
  return true;
}

}  // namespace terrace::cli
