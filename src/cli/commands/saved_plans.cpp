#include "cli/commands/saved_plans.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_string.h"
#include "base/own_process.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster_directory.h"
#include "cli/views/plan_view.h"
#include "cluster/cluster_directory.h"
#include "cluster/directory/wanted_stacks.h"
#include "cluster/edits/data_loss.h"
#include "cluster/edits/name_changes.h"
#include "cluster/run/cluster_plan.h"
#include "cluster/run/local_files.h"
#include "json_format/plan_json.h"
#include "plan/plan_file.h"

namespace terrace::cli {

namespace {

Checked<ClusterPlan> read_cluster_plan(Context& context, const std::string& path) {
  Checked<ClusterPlan> result;
  const Result<std::string, FileError> bytes = context.files.read(path);
  if (!bytes) {
    result.diagnostics.error("Failed to load plan file",
                             bytes.error().message + ". Give the name of a stack, or the path of a plan file.");
  } else if (plan::is_plan_file(*bytes)) {
    result.diagnostics.error(
        "The plan is for one stack, not for a cluster",
        fmt::format("{} was made in the folder of one configuration. Nothing was changed. Apply it there:\n\n"
                    "  terrace -chdir=stacks/NAME apply {}",
                    path, shell_word(join_path(working_directory(), path))));
  } else if (plan::is_foreign_plan_file(*bytes)) {
    result.diagnostics.error(
        "Failed to load plan file",
        fmt::format("Terraform or OpenTofu wrote {0}, and only that program can apply it. Create a "
                    "new plan with \"terrace plan -out={0} all\".",
                    path));
  } else {
    result = cluster::decode_cluster_plan(*bytes, path);
  }
  return result;
}

bool is_ephemeral(const ClusterPlan& saved, const std::string& variable) {
  return std::ranges::count(saved.ephemeral, variable) > 0;
}

// Returns the first option that asks for something else than the plan has, or an empty string.
std::string conflicting_option(const RunFlags& given, const ClusterPlan& saved, const apply::InputFiles& files) {
  const cluster::PlanFlags& planned = saved.flags;
  for (const config::VariableOption& option : given.variables) {
    const bool is_file = option.kind == config::VariableOption::Kind::kFile;
    const std::string text = is_file ? files.key_of(option.text) : option.text;
    const bool is_repeated = std::ranges::count(planned.variables, text, &config::VariableOption::text) > 0;
    if (!is_repeated && !is_ephemeral(saved, cluster::variable_of(option))) return is_file ? "-var-file" : "-var";
  }
  if (!given.targets.empty() && given.targets != planned.targets) return "-target";
  if (!given.excludes.empty() && given.excludes != planned.excludes) return "-exclude";
  if (!given.replaces.empty() && given.replaces != planned.replaces) return "-replace";
  if (given.destroy && !planned.destroy) return "-destroy";
  if (given.refresh_only && !planned.refresh_only) return "-refresh-only";
  if (given.only && !planned.only) return "-only";
  if (!given.state.empty()) return "-state";
  return given.state_out.empty() ? "" : "-state-out";
}

// Checks that the directory, as it is now, is that of the plan's cluster and has its states in the same places.
Diagnostics check_directory(Context& context, const stacks::StackGraph& stacks, const ClusterPlan& saved) {
  Diagnostics diagnostics;
  const Checked<std::string> here = cluster::directory_cluster(context.files, stacks);
  if (here.value != saved.directory) {
    if (here.diagnostics.has_errors()) return here.diagnostics;
    diagnostics.error("The plan is for another cluster",
                      fmt::format("The plan was made for {}, but this directory is for {}. Nothing was changed. Apply "
                                  "it in the directory of its cluster.",
                                  saved.directory, here.value));
    return diagnostics;
  }
  for (const auto& [name, state] : saved.states) {
    const auto stack = stacks.stacks().find(name);
    if (stack != stacks.stacks().end() && stack->second.state == state.place) continue;
    diagnostics.error(
        "Saved plan is stale",
        fmt::format("The plan was made with the state of {} at {}, but this directory {}. Nothing was "
                    "changed. Bring the directory up to date, or create a new plan.",
                    name, state.place,
                    stack == stacks.stacks().end() ? "has no such stack" : "has it at " + stack->second.state));
    break;
  }
  return diagnostics;
}

Environment planned_environment(const Environment& own, const ClusterPlan& saved) {
  constexpr std::string_view kPrefix = "TF_VAR_";
  std::map<std::string, std::string> variables = saved.environment;
  for (const auto& [name, value] : own.all()) {
    if (!name.starts_with(kPrefix) || is_ephemeral(saved, name.substr(kPrefix.size()))) variables.emplace(name, value);
  }
  return Environment(std::move(variables));
}

// The plan decides what is done, and the command line how.
RunFlags planned_flags(const RunFlags& given, const ClusterPlan& saved) {
  RunFlags flags;
  static_cast<cluster::PlanFlags&>(flags) = saved.flags;
  for (const config::VariableOption& option : given.variables) {
    if (is_ephemeral(saved, cluster::variable_of(option))) flags.variables.push_back(option);
  }
  flags.saved = &saved;
  flags.consent = {.auto_approve = true, .allow_data_loss = given.consent.allow_data_loss};
  flags.lock = given.lock;
  flags.lock_timeout = given.lock_timeout;
  flags.parallelism = given.parallelism;
  flags.input = given.input;
  flags.json = given.json;
  flags.backup = given.backup;
  flags.compact_warnings = given.compact_warnings;
  return flags;
}

}  // namespace

Diagnostics conflicting_option_error(const std::string& option) {
  Diagnostics diagnostics;
  diagnostics.error(fmt::format("{} can't change a saved plan", option),
                    fmt::format("The plan was made with other options. Nothing was changed. Leave out {0}, or create a "
                                "new plan with {0}.",
                                option));
  return diagnostics;
}

bool names_file(Context& context, const std::string& argument) {
  if (argument.find('/') != std::string::npos && !context.files.exists(argument + "/.")) return true;
  if (selects_stacks(context, argument)) return false;
  const Result<FileInfo, FileError> info = context.files.info(argument);
  return info ? !info->is_directory : argument.find('.') != std::string::npos;
}

int apply_cluster_plan(Context& context, const RunFlags& flags, const std::string& path) {
  Checked<ClusterPlan> read = read_cluster_plan(context, path);
  ClusterPlan& saved = read.value;
  if (show_refusal(context, flags, read.diagnostics)) return 1;
  apply::InputFiles files(context.files, working_directory(), apply::InputFiles::Use::kReplay, std::move(saved.inputs));
  if (const std::string option = conflicting_option(flags, saved, files); !option.empty()) {
    show_refusal(context, flags, conflicting_option_error(option));
    return 1;
  }
  ClusterAccess here(context);
  if (!context.check(here.read()) || show_refusal(context, flags, check_directory(context, here.stacks(), saved)))
    return 1;
  const Environment environment = planned_environment(context.environment, saved);
  Context planned{context.terminal, environment,     context.clock, files,           context.random,
                  context.loop,     context.network, context.log,   context.activity};
  planned.json_file = context.json_file;
  const RunFlags run = planned_flags(flags, saved);
  if (const int code = apply_stacks(planned, run, saved.names, Listing::kCompact); code != 0 || run.destroy)
    return code;
  // The files to share are those of this machine, not the plan's.
  ClusterAccess access(planned, run.json);
  if (!context.check(access.read(run.variables))) return 1;
  return context.exit_code(cluster::share_local_files(access, context.files));
}

int show_cluster_plan(Context& context, std::string_view bytes, const std::string& path, bool json) {
  const Checked<ClusterPlan> read = cluster::decode_cluster_plan(bytes, path);
  const ClusterPlan& saved = read.value;
  context.show(read.diagnostics);
  if (read.diagnostics.has_errors()) return 1;
  Providers providers(context, nullptr);
  std::map<std::string, plan::SavedPlan> decoded;
  cluster::Plans plans;
  std::string text;
  for (const ClusterPlan::Stack& stack : saved.stacks) {
    const std::string directory = "stacks/" + stack.name;
    const apply::Effects effects = providers.effects(join_path(working_directory(), directory));
    Checked<plan::SavedPlan> one = plan::decode_plan(stack.plan, path, effects.providers, effects.prepare_providers);
    apply::Operation operation(effects, RunFlags().settings(context, directory));
    if (json && !one.diagnostics.has_errors()) one.diagnostics.append(operation.load(one.value));
    if (one.diagnostics.has_errors()) {
      context.show(one.diagnostics);
      return 1;
    }
    const plan::Plan& plan = (decoded[stack.name] = std::move(one.value)).plan;
    plans[stack.name] = &plan;
    if (json) {
      if (!text.empty()) text += ",";
      append_json_string(text, stack.name);
      text.append(":").append(trim(json_format::plan_json(effects.providers, plan, operation.graph())));
    } else if (plan::has_changes(plan)) {
      text += stack_heading(context, stack.name);
      text += plan_text(plan, effects.providers, context.terminal.color(), context.terminal.width());
    }
  }
  if (json) {
    context.print("{" + text + "}\n");
    return 0;
  }
  context.print(fmt::format("Plan of the cluster {} in {}, account {}, made at {}\nby terrace {}.\n", saved.cluster,
                            saved.region, saved.account, rfc3339(std::chrono::seconds(saved.flags.plan_time_s)),
                            visible(saved.build)));
  context.print(text + total_text(context, plans));
  context.show(cluster::deleted_zone_warnings(plans));
  context.show(cluster::deleted_record_warnings(cluster::platform_plans(plans)));
  // The volumes are on the nodes, which `apply` asks.
  context.show(cluster::loss_warnings(
      {.objects = cluster::data_losses(plans), .vanished = cluster::vanished_holders(plans)}, saved.flags.destroy));
  return 0;
}

}  // namespace terrace::cli
