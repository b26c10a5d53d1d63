// Saves the plans of a run across stacks, and holds a later run to them. That run plans again from the saved inputs, so
// that it passes through the same checks as any other.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/own_process.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/run/stacks/cluster_run.h"
#include "cluster/run/cluster_plan.h"
#include "plan/approval.h"

namespace terrace::cli {

namespace {

// Two copies of a state can have the same serial, so the content counts too.
std::string state_digest(const state::State& state) {
  return sha256(state::serialize_state(state));
}

Diagnostics stale_plan(const std::vector<std::string>& stacks) {
  Diagnostics diagnostics;
  if (stacks.empty()) return diagnostics;
  diagnostics.error("Saved plan is stale",
                    fmt::format("The {} changed since the plan was made, by this plan or by another run. Nothing was "
                                "changed. Create a new plan, and review it.",
                                stacks.size() == 1 ? "state of " + stacks.front() + " has"
                                                   : "states of " + joined(stacks) + " have"));
  return diagnostics;
}

// Adds the values of `options` and `environment` that the stacks declare. Ephemeral values are never saved.
void add_variables(ClusterPlan& saved, const stacks::StackGraph& stacks, const Environment& environment) {
  std::set<std::string> ephemeral;
  for (const auto& [name, stack] : stacks.stacks()) {
    for (const auto& [variable, declared] : stack.configuration->root->variables) {
      const std::string key = "TF_VAR_" + variable;
      if (declared.ephemeral) ephemeral.insert(variable);
      if (environment.is_set(key)) saved.environment[key] = environment.get(key);
    }
  }
  std::vector<config::VariableOption>& options = saved.flags.variables;
  for (const std::string& variable : ephemeral) {
    saved.environment.erase("TF_VAR_" + variable);
    std::erase_if(options,
                  [&](const config::VariableOption& option) { return cluster::variable_of(option) == variable; });
    // The apply reads such a file from the disk again.
    std::erase_if(saved.inputs.contents, [&](const auto& file) {
      const bool has_values = file.first.find(".tfvars") != std::string::npos ||
                              std::ranges::count(options, file.first, &config::VariableOption::text) > 0;
      return has_values && file.second.find(variable) != std::string::npos;
    });
  }
  saved.ephemeral.assign(ephemeral.begin(), ephemeral.end());
}

}  // namespace

bool ClusterRun::save(const Arguments& names) {
  if (!context_.check(access_.connect())) return false;
  ClusterPlan saved;
  saved.cluster = access_.values().name;
  saved.region = access_.values().region;
  saved.account = access_.account();
  saved.directory = cluster::directory_cluster(inputs_, access_.stacks()).value;
  saved.names = names;
  saved.flags = flags_;
  for (config::VariableOption& option : saved.flags.variables) {
    if (option.kind == config::VariableOption::Kind::kFile) option.text = inputs_.key_of(option.text);
  }
  // Every run reads the files of all stacks, so those of the other stacks are inputs too.
  (void)stacks::find_stacks(inputs_, providers_.backends(), context_.environment.all(), flags_.variables);
  saved.inputs = inputs_.inputs();
  add_variables(saved, access_.stacks(), context_.environment);
  for (const auto& [name, run] : runs_) {
    const stacks::Stack& stack = access_.stacks().at(name);
    saved.states[name] = {stack.state, state_digest(run->operation->session().state())};
    for (const std::string& needed : stack.needs) {
      if (runs_.contains(needed)) continue;
      if (!access_.can_read(needed)) return false;
      saved.states[needed] = {access_.stacks().at(needed).state, state_digest(access_.state(needed))};
    }
    // A backend can give a state any name.
    const auto is_state = [&](const auto& file) { return file.first.starts_with(stack.state); };
    std::erase_if(saved.inputs.kinds, is_state);
    std::erase_if(saved.inputs.contents, is_state);
  }
  for (const std::string& name : selected_) {
    plan::SavedPlan stack = runs_.at(name)->operation->saved();
    stack.settings[schema::kProvidersSetting] =
        providers_.selection(join_path(working_directory(), access_.stacks().at(name).directory));
    saved.stacks.push_back({name, plan::encode_plan(stack, registry(name))});
  }
  const Status<FileError> written = context_.files.write_atomic(flags_.out, cluster::encode_cluster_plan(saved), 0600);
  if (!written)
    return check(cluster::refuse("Failed to write plan file", written.error().message + ". The plan was not saved."));
  if (!flags_.json)
    context_.print(fmt::format("\nSaved the plan to {}. It holds secrets. To apply it:\n  terrace apply {}\n",
                               flags_.out, shell_word(flags_.out)));
  return true;
}

bool ClusterRun::fits_saved_plan() {
  const ClusterPlan& saved = *flags_.saved;
  if (!context_.check(access_.connect())) return false;
  Diagnostics diagnostics;
  if (access_.account() != saved.account) {
    diagnostics.error("The plan is for another AWS account",
                      fmt::format("The plan was made in the account {}, but the credentials belong to {}. Nothing was "
                                  "changed. Use credentials of {}.",
                                  saved.account, access_.account(), saved.account));
    return !show_refusal(context_, flags_, diagnostics);
  }
  std::vector<std::string> changed;
  for (const auto& [name, state] : saved.states) {
    if (!access_.can_read(name)) return false;
    // What a journal adds to a state is known only after the plan has recovered it.
    if (state_digest(access_.state(name)) != state.digest && !access_.root_state(name).is_interrupted())
      changed.push_back(name);
  }
  return !show_refusal(context_, flags_, stale_plan(changed));
}

Diagnostics ClusterRun::compare_with_saved_plan() {
  const ClusterPlan& saved = *flags_.saved;
  std::vector<std::string> changed;
  for (const auto& [name, state] : saved.states) {
    const auto run = runs_.find(name);
    // Now that the states are locked, nobody can change them after this check.
    if (run != runs_.end() && !run->second->made && !empty_.contains(name)) continue;
    if (state_digest(run == runs_.end() ? access_.state(name) : run->second->operation->session().state()) !=
        state.digest)
      changed.push_back(name);
  }
  Diagnostics diagnostics = stale_plan(changed);
  if (diagnostics.has_errors() || plans().size() < selected_.size()) return diagnostics;
  std::string differences;
  for (const auto& [name, now] : plans()) {
    const auto stack = std::ranges::find(saved.stacks, name, &ClusterPlan::Stack::name);
    std::string found = "the whole stack";
    if (stack != saved.stacks.end()) {
      const apply::Effects effects =
          providers_.effects(join_path(working_directory(), access_.stacks().at(name).directory));
      Checked<plan::SavedPlan> reviewed =
          plan::decode_plan(stack->plan, "The plan of " + name, effects.providers, effects.prepare_providers);
      if (reviewed.diagnostics.has_errors()) return std::move(reviewed.diagnostics);
      found = plan::unapproved(reviewed.value.plan, *now);
      if (found.empty()) found = plan::unapproved(*now, reviewed.value.plan);
    }
    if (!found.empty()) differences += fmt::format("  {}: {}\n", name, found);
  }
  if (!differences.empty())
    diagnostics.error("Saved plan is stale",
                      "Something in AWS has changed since the plan was made, and the apply would differ from it:\n" +
                          differences + "Nothing was changed. Create a new plan, and review it.");
  return diagnostics;
}

}  // namespace terrace::cli
