// terrace show
#include <fmt/format.h>

#include "base/own_process.h"
#include "cli/commands/commands.h"
#include "cli/commands/saved_plans.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/aws_access.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/providers/providers.h"
#include "cli/run/run_flags.h"
#include "cli/views/plan_text.h"
#include "cli/views/plan_view.h"
#include "cli/views/state_view.h"
#include "cluster/run/cluster_plan.h"
#include "json_format/json_values.h"
#include "json_format/plan_json.h"
#include "json_format/state_json.h"
#include "plan/plan_file.h"

namespace terrace::cli {

int show_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags(
      "show [options] [PATH]",
      "Shows the current state, a state file or a saved plan. In a cluster directory: show [STACK...|all|PATH].");
  flags.boolean("json", &json, "Print the result as JSON.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (is_cluster_directory(context.files) && (rest.size() != 1 || !names_file(context, rest[0])))
    return show_stacks(context, json, rest);
  Providers providers(context, nullptr);
  schema::ProviderRegistry& registry = providers.registry(working_directory());
  const std::string path = rest.empty() ? std::string() : rest[0];
  if (!rest.empty()) {
    Result<std::string, FileError> bytes = context.files.read(path);
    if (!bytes)
      return context.fail("Failed to load plan", fmt::format("Couldn't load the file: {}.", bytes.error().message));
    if (cluster::is_cluster_plan(*bytes)) return show_cluster_plan(context, *bytes, path, json);
    if (plan::is_plan_file(*bytes) || plan::is_foreign_plan_file(*bytes)) {
      Checked<plan::SavedPlan> saved =
          plan::decode_plan(*bytes, path, registry, providers.effects(working_directory()).prepare_providers);
      context.show(saved.diagnostics);
      if (saved.diagnostics.has_errors()) return 1;
      if (json) {
        RunFlags run;
        apply::Operation operation(providers.effects(working_directory()), run.settings(context, ""));
        Diagnostics loaded = operation.load(saved.value);
        context.show(loaded);
        if (loaded.has_errors()) return 1;
        context.print(json_format::plan_json(registry, saved.value.plan, operation.graph()));
      } else {
        context.print(plan_text(saved.value.plan, registry, context.terminal.color(), context.terminal.width()));
      }
      return 0;
    }
  }
  std::optional<state::State> state = read_state(context, path);
  if (!state) return 1;
  if (json) {
    context.print(
        json_format::json_text(json_format::state_json(providers.registry(working_directory(), *state), *state)) +
        "\n");
  } else {
    std::string text = state_text(providers.registry(working_directory(), *state), *state, context.terminal.color());
    context.print(text.empty() ? (state->lineage.empty() ? "No state.\n"
                                                         : "The state file is empty. No resources are represented.\n")
                               : text);
  }
  return 0;
}

}  // namespace terrace::cli
