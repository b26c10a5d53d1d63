#include "cli/run/data_loss.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/run/signals.h"
#include "cluster/groups.h"
#include "lang/members.h"

namespace terrace::cli {

namespace {

// Returns whether the group has nodes. Prints the error and returns nullopt if AWS cannot be read.
std::optional<bool> etcd_group_has_nodes(Context& context, ClusterAccess& access, const std::string& name) {
  if (!access.connect()) return std::nullopt;
  const auto groups = run_until_signal(context, cluster::read_groups(access.aws(), access.values().name, "etcd"));
  if (!groups) return std::nullopt;
  if (!groups->ok()) {
    access.refuse("Reading etcd's autoscaling group", groups->error());
    return std::nullopt;
  }
  return std::ranges::any_of(**groups,
                             [&](const cluster::Group& one) { return one.name == name && !one.nodes.empty(); });
}

}  // namespace

Diagnostics data_loss_warning(const cluster::Plans&) {
  return {};
}

bool approve_data_loss(Context& context, ClusterAccess& access, const cluster::Plans& plans, const RunFlags& flags,
                       Diagnostics& diagnostics) {
  if (!plans.contains("etcd")) return true;
  const plan::Plan& plan = *plans.at("etcd");
  const bool auto_approve = flags.auto_approve;
  const auto change = std::ranges::find_if(plan.changes, [&](const plan::ResourceChange& one) {
    return plan.resource_of(one).address.type == "aws_autoscaling_group" &&
           (one.action == plan::Action::kDelete || one.action == plan::Action::kDeleteThenCreate ||
            one.action == plan::Action::kCreateThenDelete);
  });
  if (change == plan.changes.end()) return true;
  const std::string name = lang::text_of(change->before, "id"), address = plan.address_of(*change);
  const bool is_requested = std::ranges::count(plan.replaces, address) > 0;
  const bool is_tainted = change->reason == plan::ActionReason::kReplaceBecauseTainted && !is_requested;
  const std::string loss = fmt::format(
      "This plan deletes the autoscaling group {} with all its nodes, and etcd's data goes with them.\n"
      "New nodes do not form a new etcd: they wait for \"terrace etcd restore\".\n",
      name);
  const std::string advice =
      is_tainted ? fmt::format(
                       "The group is marked as tainted. To keep it, remove the mark:\n"
                       "  terrace -chdir=stacks/etcd untaint '{}'",
                       address)
      : is_requested ? "To keep the data, leave out -replace, and replace the nodes with \"terrace roll etcd\"."
                     : "To keep the group, undo the change that causes this; \"terrace plan etcd\" shows it.";
  if (!auto_approve) {
    std::string detail = "  " + joined(split(loss + advice, '\n'), "\n  ");
    if (approve(context, "Do you want to delete etcd's nodes and their data?",
                detail + "\n  Only 'yes' will be accepted to approve."))
      return true;
    context.print("Apply cancelled. Nothing was changed.\n");
    return false;
  }
  if (is_tainted) {
    const std::optional<bool> has_nodes = etcd_group_has_nodes(context, access, name);
    if (!has_nodes) return false;
    if (*has_nodes) {
      diagnostics.error("etcd's autoscaling group is tainted, and has running nodes",
                        fmt::format("{}Nothing was changed.\n\n{}\n\nTo replace it all the same, add -replace='{}'.",
                                    loss, advice, address));
      return false;
    }
  }
  diagnostics.warning("etcd's autoscaling group is deleted with its data", loss + advice);
  return true;
}

}  // namespace terrace::cli
