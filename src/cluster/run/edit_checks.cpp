#include "cluster/run/edit_checks.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "cluster/edits/refusals.h"
#include "cluster/edits/uses.h"
#include "cluster/etcd/etcd_versions.h"
#include "cluster/fixed_values.h"
#include "cluster/may_change.h"
#include "cluster/state_values.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

struct FixedNetwork {
  const char* variable;
  const char* setting;  // of the agent
  const char* reason;
};
constexpr std::array kFixedNetworks = {
    FixedNetwork{"container_network", "containers", "Docker keeps the addresses with which the swarm was formed."},
    FixedNetwork{"flannel_network", "flannel", "flannel keeps the network that is stored in etcd."}};

Result<StoredEtcdVersion> stored_etcd_version(Directory& directory) {
  TRY(directory.connect());
  return in_step("Reading the version of etcd",
                 unless_no_bucket(TRY(directory.until_signal(read_etcd_version(*directory.cluster().bucket)))));
}

// Returns the states of the stacks that the run leaves out.
Checked<std::map<std::string, const state::State*>> read_other_states(Directory& directory,
                                                                      const std::vector<std::string>& selected) {
  Checked<std::map<std::string, const state::State*>> result;
  for (const std::string& stack : directory.stacks().order()) {
    if (std::ranges::count(selected, stack) > 0) continue;
    if (!directory.can_read(stack)) {
      result.diagnostics.error("The plan cannot be checked",
                               fmt::format("It removes objects that the stack {} may use, and the state of that stack "
                                           "cannot be read. Nothing was changed. Fix the error above.",
                                           stack));
      break;
    }
    result.value[stack] = &directory.state(stack);
  }
  return result;
}

}  // namespace

// A network can be turned on and off.
Diagnostics check_networks(const Plans& plans) {
  Diagnostics diagnostics;
  for (const auto& [stack, plan] : plans) {
    for (const FixedNetwork& network : kFixedNetworks) {
      const auto variable = plan->variables.find(network.variable);
      if (variable == plan->variables.end()) continue;
      const lang::Value& value = variable->second.value;
      if (!value.has_content() || value.type() != lang::Type::string()) continue;
      const std::string before = node_setting(plan->prior_state, network.setting);
      if (!before.empty() && before != value.as_string())
        refuse_fixed(diagnostics, network.variable, before, value.as_string(), network.reason);
    }
    if (diagnostics.has_errors()) break;
  }
  return diagnostics;
}

// Compares with the bucket, not with the state: another operator may have upgraded etcd.
Result<Diagnostics> check_etcd_image(Directory& directory, const Plans& plans) {
  Diagnostics diagnostics;
  if (!plans.contains("etcd")) return diagnostics;
  const plan::Plan& plan = *plans.at("etcd");
  const auto change = std::ranges::find_if(plan.changes, [&](const plan::ResourceChange& each) {
    return each.action != plan::Action::kNoOp && plan.resource_of(each).address.type == "aws_s3_object" &&
           lang::text_of(each.after, "key") == kEtcdConfiguration;
  });
  if (change == plan.changes.end() || objects_of_type(plan.prior_state, "aws_autoscaling_group").empty())
    return diagnostics;
  const std::string content = lang::text_of(change->after, "content");
  std::string image = etcd_image_in(content);
  if (image.empty()) {  // the content is not known yet, or only Ignition can read it
    const Result<std::string, FileError> text = directory.files.read(kEtcdImageFile);
    image = node::image_in_environment(text ? *text : "");
  }
  return check_image_edit(TRY(stored_etcd_version(directory)), image);
}

Result<Checked<StackOrders>> order_edits(Directory& directory, const Plans& plans,
                                         const std::vector<std::string>& selected) {
  const bool concerns_nodes = any_change(plans, may_concern_nodes);
  const auto is_removal = [](const plan::Plan&, const plan::ResourceChange& change) { return removes(change); };
  if (!concerns_nodes && !any_change(plans, is_removal)) return Checked<StackOrders>();
  const auto others = read_other_states(directory, selected);
  if (others.diagnostics.has_errors()) return Checked<StackOrders>{{}, others.diagnostics};
  const std::vector<StackObject> objects = stack_objects(plans, others.value);
  std::vector<Use> uses;
  if (concerns_nodes) {
    const std::vector<Group> groups = TRY(directory.groups());
    uses = uses_by_nodes(objects, groups);
  }
  std::ranges::move(uses_by_objects(objects, directory.stacks()), std::back_inserter(uses));
  Ordering ordering = order_stacks(plans, directory.stacks().order(), uses);
  return Checked<StackOrders>{std::move(ordering.orders),
                              refuse_conflicts(directory.stacks(), plans, objects, ordering.conflicts)};
}

Diagnostics refuse_order(const StackOrders& orders, const std::string& stack) {
  Diagnostics diagnostics;
  if (orders.contains(stack) && orders.at(stack).deletes_last) {
    diagnostics.error("Cannot remove objects that are in use by applying only this stack",
                      fmt::format("Running nodes must stop using these objects before they are deleted. Nothing was "
                                  "changed. Run \"terrace up {}\" in the cluster's directory.",
                                  stack));
  }
  return diagnostics;
}

}  // namespace terrace::cluster
