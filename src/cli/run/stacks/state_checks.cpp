#include "cli/run/stacks/state_checks.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/provider.h"
#include "aws/provider/values.h"
#include "base/age.h"
#include "cli/run/cluster/erased_states.h"
#include "cli/run/cluster/moved_states.h"
#include "cli/run/signals.h"
#include "cli/run/stacks/folderless_states.h"
#include "cluster/states/strays.h"

namespace terrace::cli {

namespace {

bool only_adds(const cluster::Plans& plans) {
  return std::ranges::all_of(plans, [](const auto& each) {
    const plan::Counts counts = plan::count_changes(*each.second);
    return counts.update + counts.destroy + counts.forget == 0;
  });
}

// Returns whether the creation is worth a request before each apply. Settings and files are left out, because creating
// them overwrites what exists. A new stack is checked by the objects that depend on no other.
bool is_worth_checking(const cluster::Creation& creation, bool is_new_stack) {
  if (!creation.is_tagged() && creation.type != "aws_autoscaling_group" && creation.type != "aws_efs_mount_target")
    return false;
  return creation.is_nameless() || (is_new_stack ? creation.is_wholly_known() : creation.is_identified());
}

Task<Checked<std::vector<cluster::Stray>>> search_for(ClusterAccess& access, schema::Provider& provider,
                                                      std::vector<cluster::Creation> creations,
                                                      const cluster::KnownObjects& known) {
  lang::Value config = aws::from_json(access.values().provider_config(), provider.schema().provider.implied_type());
  Checked<std::vector<cluster::Stray>> failed;
  failed.diagnostics = co_await provider.configure(std::move(config));
  if (failed.diagnostics.has_errors()) co_return failed;
  for (cluster::Creation& creation : creations) creation.provider = &provider;
  co_return co_await cluster::find_strays(access.aws(), std::move(creations), known);
}

// Returns what to import. The objects of a stack cannot be found while a stack that it depends on has no state.
std::string stacks_to_import(const ClusterAccess& access, const cluster::Plans& plans,
                             const std::vector<cluster::Stray>& strays) {
  const std::string& stack = strays.front().as.stack;
  const std::vector<std::string> dependents = access.stacks().select({stack}, false, true).value;
  const bool may_hide_others = std::ranges::any_of(dependents, [&](const std::string& other) {
    return other != stack && plans.contains(other) && plans.at(other)->initial_state.lineage.empty();
  });
  return may_hide_others || strays.back().as.stack != stack ? "all" : stack;
}

std::string stray_list(const std::vector<cluster::Stray>& strays) {
  constexpr int kShownOfStack = 8;
  std::map<std::string, int> counts;
  for (const cluster::Stray& stray : strays) ++counts[stray.as.stack];
  std::string text;
  std::map<std::string, int> shown;
  for (const cluster::Stray& stray : strays) {
    const std::string& stack = stray.as.stack;
    const int number = ++shown[stack];
    if (number <= kShownOfStack) text += fmt::format("\n  {}: import {} ({})", stack, stray.as.address, stray.id);
    if (number == kShownOfStack + 1) text += fmt::format("\n  {}: and {} more", stack, counts[stack] - kShownOfStack);
  }
  return text;
}

}  // namespace

bool check_state_places(Context& context, ClusterAccess& access, const RunFlags& flags,
                        const std::vector<std::string>& selected) {
  if (!name_folderless_states(context, access, flags, selected)) return false;
  if (flags.destroy)
    return require_current_states(context, access) && require_no_erased_states(context, access, selected);
  if (const std::optional<MovedStates> moved = find_moved_states(context, access, MoveSearch::kDefaultBucket))
    warn_of(context, *moved);
  return true;
}

bool creates_no_duplicates(Context& context, ClusterAccess& access, const cluster::Plans& plans,
                           Diagnostics& diagnostics) {
  // Added objects can be imported into the current states later. Any other change could undo another operator's.
  const std::optional<MovedStates> moved = find_moved_states(context, access, MoveSearch::kAnyBucket);
  if (moved && moved->is_certain && !only_adds(plans)) {
    diagnostics.add(moved->refusal());
    return false;
  }
  std::vector<cluster::Creation> creations;
  cluster::KnownObjects known;
  for (const std::string& stack : access.stacks().order()) {
    if (!access.can_read(stack)) return false;
    // What was deleted by hand is in the state as it was stored, what a killed run had made in the plan's alone.
    known.add(access.state(stack));
    if (!plans.contains(stack)) continue;
    known.add(plans.at(stack)->prior_state);
    for (cluster::Creation& creation : cluster::creations_of(stack, *plans.at(stack))) {
      if (is_worth_checking(creation, !access.was_created(stack))) creations.push_back(std::move(creation));
    }
  }
  std::optional<Checked<std::vector<cluster::Stray>>> found{std::in_place};
  const std::unique_ptr<schema::Provider> provider = aws::make_aws_provider(access.aws_access().pool, "");
  if (!creations.empty()) {
    if (!access.connect()) return false;
    found = run_until_signal(context, search_for(access, *provider, std::move(creations), known));
  }
  if (!found) return false;
  const std::vector<cluster::Stray>& strays = found->value;
  if (strays.empty()) {
    diagnostics.append(std::move(found->diagnostics));
    if (moved) warn_of(context, *moved);
    return !diagnostics.has_errors();
  }
  if (moved) {
    diagnostics.add(moved->refusal());
    return false;
  }
  diagnostics.error(
      "This plan would create objects that already exist",
      fmt::format(
          "AWS has at least {} of this cluster that no state contains: a state was lost, or is an old copy. Nothing "
          "was changed.\n\nIf you have the newest state, put it back. terraform.tfstate.backup next to a state file "
          "is the state before the last run, and a bucket keeps every version. Otherwise, run:\n\n"
          "  terrace import {}\n\nIt changes nothing in AWS. It imports these objects, and those that depend on "
          "them:\n{}\n\nIf they belong to another cluster with the same name, choose another cluster_name.",
          count_text(std::ssize(strays), "object"), stacks_to_import(access, plans, strays), stray_list(strays)));
  return false;
}

}  // namespace terrace::cli
