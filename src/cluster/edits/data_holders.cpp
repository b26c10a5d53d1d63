#include "cluster/edits/data_holders.h"

#include <algorithm>
#include <array>
#include <optional>

#include "aws/provider/table.h"
#include "cluster/edits/uses.h"
#include "lang/members.h"
#include "plan/provider_table.h"

namespace terrace::cluster {

namespace {

bool has_dependents(const state::State& state, const state::ResourceAddress& resource) {
  const std::string address = plan::config_address(resource);
  for (const auto& [other, stored] : state.resources) {
    for (const auto& [key, instance] : stored.instances) {
      if (!instance.current || !instance.current->dependencies) continue;
      const auto is_it = [&](const std::string* dependency) { return *dependency == address; };
      if (std::ranges::any_of(*instance.current->dependencies, is_it)) return true;
    }
  }
  return false;
}

// A failed creation taints its object, but so does `terrace taint`. Only a stack that was never complete shows the
// first: it has no recorded values, and lacks outputs. Nodes can start before that.
bool is_unfinished(const plan::Plan& plan, const state::ResourceAddress& resource) {
  const bool lacks_outputs = std::ranges::any_of(
      plan.outputs, [](const auto& output) { return output.second.action == plan::Action::kCreate; });
  return plan.prior_state.applied_values.empty() && lacks_outputs && !has_dependents(plan.prior_state, resource);
}

// Returns how many nodes a group keeps. An automatic group has no desired capacity, and is held below its maximum.
int64_t nodes_after(const plan::ResourceChange& change) {
  const int64_t before = lang::number_of(change.before, "desired_capacity");
  return std::min(lang::number_of(change.after, "desired_capacity", before),
                  lang::number_of(change.after, "max_size", before));
}

bool renews_nodes(const plan::ResourceChange& change) {
  const lang::Value refresh = change.after.attribute("instance_refresh");
  return (refresh.has_content() && refresh.length() > 0) || lang::number_of(change.after, "max_instance_lifetime") > 0;
}

// Returns how many of a group's nodes are On-Demand, or nullopt if only the apply will tell. AWS rounds up.
std::optional<int64_t> on_demand_nodes(const lang::Value& group, int64_t nodes) {
  lang::Value block = group.without_marks_deep();
  for (const char* name : {"mixed_instances_policy", "instances_distribution"}) {
    const lang::Value list = block.attribute(name);
    if (!list.is_known()) return std::nullopt;
    if (list.is_null() || list.length() == 0) return nodes;
    block = list.elements()[0];
  }
  constexpr const char* kBase = "on_demand_base_capacity";
  constexpr const char* kPercent = "on_demand_percentage_above_base_capacity";
  if (!block.attribute(kBase).is_known() || !block.attribute(kPercent).is_known()) return std::nullopt;
  const int64_t base = std::min(nodes, lang::number_of(block, kBase));
  return base + ((nodes - base) * lang::number_of(block, kPercent, 100) + 99) / 100;
}

// Auto Scaling then replaces running instances to match (API reference, UpdateAutoScalingGroup).
bool changes_share_of_spot(const plan::ResourceChange& change) {
  const std::array sizes = {lang::number_of(change.before, "desired_capacity"), nodes_after(change)};
  return sizes[0] > 0 && std::ranges::any_of(sizes, [&](int64_t nodes) {
           return on_demand_nodes(change.before, nodes) != on_demand_nodes(change.after, nodes);
         });
}

bool removes_nodes(const plan::ResourceChange& change) {
  if (change.action != plan::Action::kUpdate) return removes(change) && !plan::is_replace(change.action);
  return nodes_after(change) < lang::number_of(change.before, "desired_capacity");
}

bool replaces_nodes(const plan::ResourceChange& change) {
  if (change.action != plan::Action::kUpdate) return removes(change) && plan::is_replace(change.action);
  return renews_nodes(change) || changes_share_of_spot(change);
}

// Returns the names of the groups of workers and admiral nodes whose change is one of these.
std::vector<std::string> groups_whose_change(const Plans& plans, bool (*is_one)(const plan::ResourceChange&)) {
  std::vector<std::string> names;
  for (const auto& [stack, plan] : plans) {
    if (stack == "etcd") continue;
    for (const plan::ResourceChange& change : plan->changes) {
      const state::ResourceAddress& resource = plan->resource_of(change).address;
      if (resource.type == "aws_autoscaling_group" && resource.mode == state::Mode::kManaged && is_one(change))
        names.push_back(lang::text_of(change.before, "id"));
    }
  }
  return names;
}

bool is_etcd_group(const std::string& stack, const std::string& type) {
  return stack == "etcd" && type == "aws_autoscaling_group";
}

aws::HeldData held_data(const std::string& stack, const std::string& type) {
  // What these providers make is in the state, or in a file that the configuration writes.
  constexpr std::array kLocalProviders = {"archive_", "local_", "null_", "random_", "terraform_", "time_", "tls_"};
  if (is_etcd_group(stack, type)) return {"etcd's group"};
  const std::vector<aws::ResourceType>& types = aws::resource_types();
  if (const auto found = std::ranges::find(types, type, &aws::ResourceType::name); found != types.end())
    return found->data;
  const bool is_local = std::ranges::any_of(kLocalProviders, [&](const char* each) { return type.starts_with(each); });
  return is_local ? aws::kNoData : aws::HeldData{"any data in"};
}

std::optional<DataLoss> loss_of(const std::string& stack, const state::ResourceAddress& resource,
                                const state::InstanceKey& key, const lang::Value& object) {
  const aws::HeldData data = held_data(stack, resource.type);
  if (data.kind.empty() || resource.mode != state::Mode::kManaged) return std::nullopt;
  return DataLoss{.stack = stack,
                  .address = resource.instance_text(key),
                  .kind = data.kind,
                  .name = lang::text_of(object, data.name),
                  .is_database = resource.type == "aws_db_instance",
                  .is_etcd_group = is_etcd_group(stack, resource.type)};
}

}  // namespace

std::vector<std::string> shrinking_groups(const Plans& plans) {
  return groups_whose_change(plans, removes_nodes);
}

std::vector<std::string> renewed_groups(const Plans& plans) {
  return groups_whose_change(plans, replaces_nodes);
}

bool terminates_nodes(const Plans& plans) {
  return !shrinking_groups(plans).empty() || !renewed_groups(plans).empty();
}

std::map<std::string, int64_t> smaller_groups(const Plans& plans) {
  std::map<std::string, int64_t> sizes;
  for (const auto& [stack, plan] : plans) {
    for (const plan::ResourceChange& change : plan->changes) {
      if (plan->resource_of(change).address.type == "aws_autoscaling_group" && change.action == plan::Action::kUpdate &&
          removes_nodes(change) && nodes_after(change) > 0)
        sizes[lang::text_of(change.before, "id")] = nodes_after(change);
    }
  }
  return sizes;
}

std::string_view data_holder(const std::string& stack, const std::string& type) {
  return held_data(stack, type).kind;
}

std::vector<DataLoss> data_losses(const Plans& plans) {
  std::vector<DataLoss> losses;
  for (const auto& [stack, plan] : plans) {
    for (const plan::ResourceChange& change : plan->changes) {
      const state::ResourceAddress& resource = plan->resource_of(change).address;
      const bool empties_etcd = is_etcd_group(stack, resource.type) && change.action == plan::Action::kUpdate &&
                                nodes_after(change) == 0 && removes_nodes(change);
      if (!removes(change) && !empties_etcd) continue;
      std::optional<DataLoss> loss = loss_of(stack, resource, change.key, change.before);
      if (!loss) continue;
      loss->is_replaced = plan::is_replace(change.action);
      loss->is_requested = std::ranges::count(plan->replaces, loss->address) > 0;
      loss->is_tainted = change.reason == plan::ActionReason::kReplaceBecauseTainted && !loss->is_requested;
      if (!loss->is_tainted || loss->is_etcd_group || !is_unfinished(*plan, resource))
        losses.push_back(std::move(*loss));
    }
  }
  return losses;
}

std::vector<DataLoss> vanished_holders(const Plans& plans) {
  std::vector<DataLoss> losses;
  for (const auto& [stack, plan] : plans) {
    if (plan->mode == plan::Mode::kDestroy) continue;
    for (const plan::Drift& drift : plan->drift) {
      if (drift.action != plan::Action::kDelete || !drift.deposed.empty()) continue;
      if (auto loss = loss_of(stack, plan->resources[drift.resource].address, drift.key, drift.before))
        losses.push_back(std::move(*loss));
    }
  }
  return losses;
}

bool may_lose_data(const Plans& plans) {
  return !data_losses(plans).empty() || !vanished_holders(plans).empty() || terminates_nodes(plans);
}

}  // namespace terrace::cluster
