#include "cluster/run/state_checks.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/provider.h"
#include "aws/provider/values.h"
#include "base/age.h"
#include "base/text.h"
#include "cluster/states/moved_states.h"
#include "cluster/states/strays.h"

namespace terrace::cluster {

namespace {

bool only_adds(const Plans& plans) {
  return std::ranges::all_of(plans, [](const auto& each) {
    const plan::Counts counts = plan::count_changes(*each.second);
    return counts.update + counts.destroy + counts.forget == 0;
  });
}

// Returns whether the creation is worth a request before each apply. Settings and files are left out, because creating
// them overwrites what exists. A new stack is checked by the objects that depend on no other.
bool is_worth_checking(const Creation& creation, bool is_new_stack) {
  if (!creation.is_tagged() && creation.type != "aws_autoscaling_group" && creation.type != "aws_efs_mount_target")
    return false;
  return creation.is_nameless() || (is_new_stack ? creation.is_wholly_known() : creation.is_identified());
}

Task<Checked<std::vector<Stray>>> search_for(Directory& directory, schema::Provider& provider,
                                             std::vector<Creation> creations, const KnownObjects& known) {
  lang::Value config = aws::from_json(directory.values().provider_config(), provider.schema().provider.implied_type());
  Checked<std::vector<Stray>> failed;
  failed.diagnostics = co_await provider.configure(std::move(config));
  if (failed.diagnostics.has_errors()) co_return failed;
  for (Creation& creation : creations) creation.provider = &provider;
  co_return co_await find_strays(directory.aws(), std::move(creations), known);
}

// Returns what to import. The objects of a stack cannot be found while a stack that it depends on has no state.
std::string stacks_to_import(const Directory& directory, const Plans& plans, const std::vector<Stray>& strays) {
  const std::string& stack = strays.front().as.stack;
  const std::vector<std::string> dependents = directory.stacks().select({stack}, false, true).value;
  const bool may_hide_others = std::ranges::any_of(dependents, [&](const std::string& other) {
    return other != stack && plans.contains(other) && plans.at(other)->initial_state.lineage.empty();
  });
  return may_hide_others || strays.back().as.stack != stack ? "all" : stack;
}

std::string stray_list(const std::vector<Stray>& strays) {
  constexpr int kShownOfStack = 8;
  std::map<std::string, int> counts;
  for (const Stray& stray : strays) ++counts[stray.as.stack];
  std::string text;
  std::map<std::string, int> shown;
  for (const Stray& stray : strays) {
    const std::string& stack = stray.as.stack;
    const int number = ++shown[stack];
    if (number <= kShownOfStack) text += fmt::format("\n  {}: import {} ({})", stack, stray.as.address, stray.id);
    if (number == kShownOfStack + 1) text += fmt::format("\n  {}: and {} more", stack, counts[stack] - kShownOfStack);
  }
  return text;
}

}  // namespace

bool has_local_state(const stacks::Stack& stack) {
  if (!stack.configuration || !stack.configuration->root) return false;
  const auto& backend = stack.configuration->root->backend;
  return !backend || backend->type == "local";
}

// The stack s3 decides, because it has the cluster's locks.
bool has_shared_states(const stacks::StackGraph& stacks) {
  return stacks.stacks().contains("s3") && !has_local_state(stacks.at("s3"));
}

std::vector<std::string> unshared_stacks(const Directory& directory, const std::vector<std::string>& stacks) {
  std::vector<std::string> names;
  if (!has_shared_states(directory.stacks())) return names;
  std::ranges::copy_if(stacks, std::back_inserter(names),
                       [&](const std::string& name) { return has_local_state(directory.stacks().at(name)); });
  return names;
}

Diagnostics check_states_are_shared(const Directory& directory, const std::vector<std::string>& stacks,
                                    Severity severity) {
  Diagnostics diagnostics;
  for (const std::string& name : unshared_stacks(directory, stacks)) {
    Diagnostic diagnostic;
    diagnostic.severity = severity;
    diagnostic.summary = fmt::format("The stack {} keeps its state on one machine", name);
    diagnostic.detail = fmt::format(
        "The cluster's states are shared, but stacks/{} has a local backend. Another copy of this directory would "
        "create its objects again.{}\n\nRun this on the machine that has its state, and commit the result:\n\n"
        "  terrace backend s3",
        name, severity == Severity::kError ? " Nothing was changed." : "");
    diagnostics.add(std::move(diagnostic));
  }
  return diagnostics;
}

Result<Diagnostics> check_for_duplicates(Directory& directory, const Plans& plans) {
  // Added objects can be imported into the current states later. Any other change could undo another operator's.
  const std::optional<MovedStates> moved = find_moved_states(directory, MoveSearch::kAnyBucket);
  if (moved && moved->is_certain && !only_adds(plans)) return Failure{moved->refusal()};
  std::vector<Creation> creations;
  KnownObjects known;
  for (const std::string& stack : directory.stacks().order()) {
    TRY(shown_unless(directory.can_read(stack)));
    // What was deleted by hand is in the state as it was stored, what a killed run had made in the plan's alone.
    known.add(directory.state(stack));
    if (!plans.contains(stack)) continue;
    known.add(plans.at(stack)->prior_state);
    for (Creation& creation : creations_of(stack, *plans.at(stack))) {
      if (is_worth_checking(creation, !directory.was_created(stack))) creations.push_back(std::move(creation));
    }
  }
  Checked<std::vector<Stray>> found;
  const std::unique_ptr<schema::Provider> provider = aws::make_aws_provider(directory.pool, "");
  if (!creations.empty()) {
    TRY(directory.connect());
    found = TRY(directory.until_signal(search_for(directory, *provider, std::move(creations), known)));
  }
  const std::vector<Stray>& strays = found.value;
  if (strays.empty()) {
    if (moved) warn_of(directory.reporter, *moved);
    return std::move(found.diagnostics);
  }
  if (moved) return Failure{moved->refusal()};
  return refuse(
      "This plan would create objects that already exist",
      fmt::format(
          "AWS has at least {} of this cluster that no state contains: a state was lost, or is an old copy. Nothing "
          "was changed.\n\nIf you have the newest state, put it back. terraform.tfstate.backup next to a state file "
          "is the state before the last run, and a bucket keeps every version. Otherwise, run:\n\n"
          "  terrace import {}\n\nIt changes nothing in AWS. It imports these objects, and those that depend on "
          "them:\n{}\n\nIf they belong to another cluster with the same name, choose another cluster_name.",
          count_text(std::ssize(strays), "object"), stacks_to_import(directory, plans, strays), stray_list(strays)));
}

}  // namespace terrace::cluster
