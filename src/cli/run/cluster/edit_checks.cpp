#include "cli/run/cluster/edit_checks.h"

#include <algorithm>
#include <array>
#include <filesystem>

#include <fmt/format.h>

#include "cli/run/cluster/data_loss.h"
#include "cli/run/own_process.h"
#include "cli/run/signals.h"
#include "cluster/edits/fixed_values.h"
#include "cluster/edits/refusals.h"
#include "cluster/edits/uses.h"
#include "cluster/etcd/etcd_versions.h"
#include "cluster/state_values.h"
#include "lang/members.h"

namespace terrace::cli {

namespace {

// Returns nullopt if the state cannot be read. The stack's plan then reports why.
std::optional<state::State> read_quietly(Context& context, ClusterAccess& access, const std::string& name) {
  const stacks::Stack& stack = access.stacks().at(name);
  const RootState::Place place{stack.directory, stack.configuration->root, state::kDefaultWorkspace, {}, true};
  return RootState(context, access.aws_access(), place).read();
}

// Returns the account of the credentials, or an empty string if they do not work. The plans then report why.
std::string account_in_use(Context& context, ClusterAccess& access, const cluster::Values& values) {
  const auto opened = run_until_signal(context, access.aws_access().pool.open(values.provider_config()));
  return opened && !opened->diagnostics.has_errors() ? opened->value->account_id : std::string();
}

void refuse_fixed(Diagnostics& diagnostics, const std::string& name, const std::string& before,
                  const std::string& after, const char* reason) {
  diagnostics.error(fmt::format(R"(Cannot change {} from "{}" to "{}")", name, before, after),
                    fmt::format("{} Nothing was changed.\n\nTo keep the cluster as it is, restore {} = \"{}\".\n{}",
                                reason, name, before, cluster::kNewClusterAdvice));
}

// One state that agrees is enough: stacks may have objects in further regions, and an older version may have left a
// rename half done. Usually only the state of s3 is read, which the deployment user may read, too.
Diagnostics check_identity(Context& context, ClusterAccess& access, const cluster::Values& values) {
  Diagnostics diagnostics;
  cluster::Identity identity;
  std::string account;
  std::vector<std::string> stacks = access.stacks().order();
  std::ranges::stable_partition(stacks, [](const std::string& stack) { return stack == "s3"; });
  for (const std::string& stack : stacks) {
    const std::optional<state::State> state = read_quietly(context, access, stack);
    if (!state) return diagnostics;
    identity.add(*state);
    if (!identity.names.contains(values.name) || !identity.regions.contains(values.region)) continue;
    if (account.empty()) account = account_in_use(context, access, values);
    if (account.empty() || identity.accounts.contains(account)) return diagnostics;
  }
  const auto differs = [](const std::set<std::string>& known, const std::string& value) {
    return !known.empty() && !value.empty() && !known.contains(value);
  };
  if (differs(identity.names, values.name))
    refuse_fixed(diagnostics, "cluster_name", *identity.names.begin(), values.name,
                 "The name is part of every bucket, role and group in the states.");
  if (differs(identity.regions, values.region))
    refuse_fixed(diagnostics, "region", *identity.regions.begin(), values.region,
                 "The objects in the states cannot move to another region.");
  if (diagnostics.has_errors() || identity.accounts.empty()) return diagnostics;
  if (account.empty()) account = account_in_use(context, access, values);
  if (differs(identity.accounts, account)) {
    diagnostics.error(
        fmt::format("Cannot change the AWS account from {} to {}", *identity.accounts.begin(), account),
        fmt::format("The objects in the states belong to the account {0}, but the credentials of {1} belong to {2}. "
                    "Nothing was changed.\n\nUse credentials of the account {0}: check AWS_PROFILE, "
                    "AWS_ACCESS_KEY_ID, and profile in {3}.",
                    *identity.accounts.begin(), values.profile.empty() ? "this shell" : "the profile " + values.profile,
                    account, cluster::kValuesFile));
  }
  return diagnostics;
}

struct FixedNetwork {
  const char* variable;
  const char* setting;  // of the agent
  const char* reason;
};
constexpr std::array kFixedNetworks = {
    FixedNetwork{"container_network", "containers", "Docker keeps the addresses with which the swarm was formed."},
    FixedNetwork{"flannel_network", "flannel", "flannel keeps the network that is stored in etcd."}};

// A network can be turned on and off, but another block would never take effect.
Diagnostics check_networks(const cluster::Plans& plans) {
  Diagnostics diagnostics;
  for (const auto& [stack, plan] : plans) {
    for (const FixedNetwork& network : kFixedNetworks) {
      const auto variable = plan->variables.find(network.variable);
      if (variable == plan->variables.end()) continue;
      const lang::Value& value = variable->second.value;
      if (!value.has_content() || value.type() != lang::Type::string()) continue;
      const std::string before = cluster::node_setting(plan->prior_state, network.setting);
      if (!before.empty() && before != value.as_string())
        refuse_fixed(diagnostics, network.variable, before, value.as_string(), network.reason);
    }
    if (diagnostics.has_errors()) break;
  }
  return diagnostics;
}

// Compares with the bucket, not with the state: another operator may have upgraded etcd.
Diagnostics check_etcd_image(Context& context, ClusterAccess& access, const cluster::Plans& plans) {
  Diagnostics diagnostics;
  if (!plans.contains("etcd")) return diagnostics;
  const plan::Plan& plan = *plans.at("etcd");
  const auto change = std::ranges::find_if(plan.changes, [&](const plan::ResourceChange& each) {
    return each.action != plan::Action::kNoOp && plan.resource_of(each).address.type == "aws_s3_object" &&
           lang::text_of(each.after, "key") == cluster::kEtcdConfiguration;
  });
  if (change == plan.changes.end() || cluster::objects_of_type(plan.prior_state, "aws_autoscaling_group").empty())
    return diagnostics;
  const std::string content = lang::text_of(change->after, "content");
  std::string image = cluster::etcd_image_in(content);
  if (image.empty()) {  // the content is not known yet, or only Ignition can read it
    const Result<std::string, FileError> text = context.files.read(cluster::kEtcdImageFile);
    image = node::image_in_environment(text ? *text : "");
  }
  std::optional<Result<cluster::StoredEtcdVersion>> stored;
  if (access.connect()) stored = run_until_signal(context, cluster::read_etcd_version(*access.cluster().bucket));
  if (!stored) {
    diagnostics.error("Cannot read the version of etcd", "The plan cannot be checked. Nothing was changed.");
    return diagnostics;
  }
  const auto version = in_step("Reading the version of etcd", cluster::unless_no_bucket(std::move(*stored)));
  if (version.ok()) return cluster::check_image_edit(*version, image);
  diagnostics.error(version.error().message, version.error().detail);
  return diagnostics;
}

template <typename Predicate>
bool any_change(const cluster::Plans& plans, Predicate predicate) {
  return std::ranges::any_of(plans, [&](const auto& named) {
    const plan::Plan& plan = *named.second;
    return std::ranges::any_of(plan.changes, [&](const plan::ResourceChange& one) { return predicate(plan, one); });
  });
}

Checked<std::vector<cluster::Group>> read_running_nodes(Context& context, ClusterAccess& access) {
  Checked<std::vector<cluster::Group>> result;
  std::optional<Result<std::vector<cluster::Group>, aws::ApiError>> groups;
  if (access.connect()) groups = run_until_signal(context, cluster::read_groups(access.aws(), access.values().name));
  if (!groups)
    result.diagnostics.error("Cannot read the running nodes", "The plan cannot be checked. Nothing was changed.");
  else if (!groups->ok())
    result.diagnostics = request_failure("Reading the cluster's node groups", groups->error());
  else
    result.value = std::move(**groups);
  return result;
}

// Returns the states of the stacks that the run leaves out.
Checked<std::map<std::string, const state::State*>> read_other_states(ClusterAccess& access,
                                                                      const std::vector<std::string>& selected) {
  Checked<std::map<std::string, const state::State*>> result;
  for (const std::string& stack : access.stacks().order()) {
    if (std::ranges::count(selected, stack) > 0) continue;
    if (!access.can_read(stack)) {
      result.diagnostics.error("The plan cannot be checked",
                               fmt::format("It removes objects that the stack {} may use, and the state of that stack "
                                           "cannot be read. Nothing was changed. Fix the error above.",
                                           stack));
      break;
    }
    result.value[stack] = &access.state(stack);
  }
  return result;
}

// Returns an error if `orders` needs several stacks, or a pause, which an apply in one stack's folder does not have.
Diagnostics refuse_order(const cluster::StackOrders& orders, const std::string& stack) {
  Diagnostics diagnostics;
  if (orders.contains(stack) && orders.at(stack).deletes_last) {
    diagnostics.error("Cannot remove objects that are in use by applying only this stack",
                      fmt::format("Running nodes must stop using these objects before they are deleted. Nothing was "
                                  "changed. Run \"terrace up {}\" in the cluster's directory.",
                                  stack));
  }
  return diagnostics;
}

}  // namespace

Diagnostics check_fixed_values(Context& context, ClusterAccess& access) {
  return check_identity(context, access, access.values());
}

Checked<cluster::StackOrders> order_edits(Context& context, ClusterAccess& access, const cluster::Plans& plans,
                                          const std::vector<std::string>& selected) {
  Diagnostics diagnostics = check_networks(plans);
  diagnostics.append(cluster::refuse_storage_change(access.stacks(), plans));
  if (!diagnostics.has_errors()) diagnostics.append(check_etcd_image(context, access, plans));
  const bool concerns_nodes = any_change(plans, cluster::may_concern_nodes);
  const auto removes = [](const plan::Plan&, const plan::ResourceChange& change) { return cluster::removes(change); };
  if (diagnostics.has_errors() || (!concerns_nodes && !any_change(plans, removes))) return {{}, diagnostics};
  const auto others = read_other_states(access, selected);
  if (others.diagnostics.has_errors()) return {{}, others.diagnostics};
  const std::vector<cluster::StackObject> objects = cluster::stack_objects(plans, others.value);
  std::vector<cluster::Use> uses;
  if (concerns_nodes) {
    const Checked<std::vector<cluster::Group>> groups = read_running_nodes(context, access);
    if (groups.diagnostics.has_errors()) return {{}, groups.diagnostics};
    uses = cluster::uses_by_nodes(objects, groups.value);
  }
  std::ranges::move(cluster::uses_by_objects(objects, access.stacks()), std::back_inserter(uses));
  cluster::Ordering ordering = cluster::order_stacks(plans, access.stacks().order(), uses);
  return {std::move(ordering.orders), cluster::refuse_conflicts(access.stacks(), plans, objects, ordering.conflicts)};
}

bool approve_stack_edit(Context& context, const plan::Plan& plan, const RunFlags& flags, Diagnostics& diagnostics) {
  const std::filesystem::path folder = working_directory();
  if (folder.parent_path().filename() != "stacks" || !plan::has_changes(plan)) return true;
  const std::string stack = folder.filename();
  return holds_in_cluster(context, [&](ClusterAccess& access) {
    if (!access.read()) return false;
    if (!access.stacks().stacks().contains(stack)) return true;
    cluster::Values values = access.values();
    for (const auto& [name, variable] : plan.variables) values.all[name] = variable.value;
    values.name = values.text("cluster_name");
    values.region = values.text("region");
    values.profile = values.text("profile");
    diagnostics = check_identity(context, access, values);
    if (diagnostics.has_errors() || plan.mode != plan::Mode::kNormal) return !diagnostics.has_errors();
    const cluster::Plans plans = {{stack, &plan}};
    const Checked<cluster::StackOrders> orders = order_edits(context, access, plans, {stack});
    diagnostics = orders.diagnostics.has_errors() ? orders.diagnostics : refuse_order(orders.value, stack);
    if (diagnostics.has_errors()) return false;
    const std::optional<PlannedLosses> losses = find_losses(context, access, plans);
    return losses && approve_data_loss(context, access, *losses, flags, diagnostics);
  });
}

}  // namespace terrace::cli
