#include "cli/run/run_flags.h"

#include <fmt/format.h>

#include <filesystem>
#include "base/json_fields.h"
#include "base/own_process.h"
#include "cli/run/aws_access.h"
#include "cluster/run/guards.h"
#include "cluster/values.h"
#include "state/address.h"

namespace terrace::cli {

cluster::Intent RunFlags::intent() const {
  return {.mode = mode(),
          .consent = consent,
          .is_saved = saved != nullptr,
          .is_targeted = !targets.empty() || !excludes.empty(),
          .force = force,
          .listed_app = listed_app,
          .takes_lock = lock && !has_cluster_lock,
          .lock_timeout = lock_timeout};
}

void RunFlags::add_variables_to(Flags& flags) {
  flags.call(
      "var",
      [this](std::string text) {
        variables.push_back({config::VariableOption::Kind::kValue, std::move(text)});
      },
      "'NAME=VALUE'", "Set the value of an input variable.");
  flags.call(
      "var-file",
      [this](std::string text) {
        variables.push_back({config::VariableOption::Kind::kFile, std::move(text)});
      },
      "FILENAME", "Load values of input variables from this file.");
}

void RunFlags::add_state_files_to(Flags& flags) {
  flags.text("backup", &backup, "PATH", "Where to save a backup of the previous state. Use \"-\" for no backup.");
  flags.text("state-out", &state_out, "PATH", "Where to write the new state.");
}

void RunFlags::add_to(Flags& flags, bool planning, bool applying) {
  add_variables_to(flags);
  flags.list("target", &targets, "ADDRESS",
             "Limit the operation to this module, resource or resource instance and its dependencies.");
  flags.may_be_empty();  // the parser of addresses refuses that, in Terraform's words
  flags.list("exclude", &excludes, "ADDRESS",
             "Leave out this module, resource or resource instance and everything that depends on it.");
  flags.boolean("lock", &lock, "With -lock=false, don't lock the state during the operation.");
  flags.duration("lock-timeout", &lock_timeout, "DURATION", "How long to wait for the state lock, such as 30s or 5m.");
  flags.integer("parallelism", &parallelism, "N",
                "The number of concurrent operations, and of concurrent requests to each AWS service. Defaults to 10 "
                "operations and 50 requests.");
  flags.boolean("input", &input, "Ask for input if necessary. Defaults to true.");
  flags.boolean("refresh", &refresh, "With -refresh=false, don't check for changes outside of terrace first.");
  flags.boolean("json", &json, "Print the output as JSON lines.");
  flags.text("json-into", &json_into, "FILE", "Print the usual output, and write the JSON lines to this file.");
  flags.boolean("compact-warnings", &compact_warnings, "Show only the summaries of warnings.");
  flags.text("state", &state, "PATH", "The state file of the local backend.");
  flags.boolean("only", &only, "In a cluster directory: only the named stacks, without their dependencies.");
  if (planning) {
    flags.list("replace", &replaces, "ADDRESS", "Replace this resource instance, even if no change requires it.");
    flags.may_be_empty();  // as for -target
    flags.boolean("minimal-refresh", &minimal_refresh,
                  "Check for changes outside of terrace only in objects whose configuration changed.");
    flags.boolean("refresh-only", &refresh_only, "Only update the state to match the real infrastructure.");
    flags.boolean("destroy", &destroy, "Destroy all objects in the state.");
  }
  if (applying) {
    consent.add_auto_approve(flags, "Don't ask for approval before making changes.");
    add_state_files_to(flags);
  }
}

void RunFlags::add_data_loss_to(Flags& flags) {
  consent.add_allow_data_loss(
      flags,
      "In a cluster with protect_data, let -auto-approve or a saved plan delete data, such as a bucket, a "
      "database, the file system, etcd's group, or nodes with volumes.");
}

Diagnostics RunFlags::check(Context& context) {
  Diagnostics diagnostics;
  context.parallelism = parallelism;
  if (parallelism < 0)
    diagnostics.error("Invalid parallelism value",
                      fmt::format("The parallelism must be a positive value. Not {}.", parallelism));
  for (const config::VariableOption& option : variables) {
    if (option.kind == config::VariableOption::Kind::kValue && option.text.find('=') == std::string::npos)
      diagnostics.error("Invalid -var option",
                        "A -var option has no equals sign. Write a name and a value, like -var=\"key=value\".");
  }
  for (const auto& [option, addresses] : {std::pair("target", &targets), std::pair("exclude", &excludes)}) {
    for (std::string& text : *addresses) {
      Result<state::Address, std::string> address = state::parse_address(text);
      if (address)
        text = address->text();
      else
        diagnostics.error(fmt::format("Invalid {} {}", option, json_text(nlohmann::json(text))), address.error());
    }
  }
  if (!targets.empty() && !excludes.empty())
    diagnostics.error("Invalid combination of arguments",
                      "-target and -exclude can't be used together. Use one of them.");
  if (minimal_refresh && (refresh_only || !refresh))
    diagnostics.error("Incompatible refresh options",
                      fmt::format("-minimal-refresh and {} can't be used together. Use one of them.",
                                  refresh_only ? "-refresh-only" : "-refresh=false"));
  for (std::string& replace : replaces) {
    Result<state::Address, std::string> address = state::parse_instance_address(replace);
    std::string summary = "Invalid force-replace address " + json_text(nlohmann::json(replace));
    if (!address)
      diagnostics.error(std::move(summary), address.error());
    else if (address->resource.mode != state::Mode::kManaged)
      diagnostics.error(std::move(summary), "Only managed resources can be used with the -replace=... option.");
    else
      replace = address->text();
  }
  if (destroy && refresh_only)
    diagnostics.error("Incompatible plan mode options",
                      "The -destroy and -refresh-only options are mutually-exclusive.");
  if (refresh_only && !refresh)
    diagnostics.error("Incompatible refresh options",
                      "It doesn't make sense to use -refresh-only at the same time as -refresh=false, because terrace "
                      "would have nothing to do.");
  if (!replaces.empty() && (destroy || refresh_only) && !diagnostics.has_errors())
    diagnostics.error("Unsupported plan mode",
                      "Forcing resource instance replacement (with -replace=...) is allowed only in normal planning "
                      "mode.");
  return diagnostics;
}

bool RunFlags::open_json_file(Context& context) const {
  if (json_into.empty() || context.json_file) return true;
  if (json)
    return context.refuse("Invalid combination of arguments",
                          "-json and -json-into can't be used together. Use one of them.");
  std::error_code of_a_pipe;  // the file may be a pipe, or not exist yet
  std::filesystem::resize_file(json_into, 0, of_a_pipe);
  Result<std::unique_ptr<AppendFile>, FileError> file = context.files.open_append(json_into);
  if (!file)
    return context.refuse("Failed to open the -json-into file",
                          file.error().message + ". Give a path that you can write to.");
  context.json_file = std::move(*file);
  return true;
}

apply::OperationSettings RunFlags::settings(Context& context, const std::string& directory) const {
  apply::OperationSettings settings;
  settings.directory = directory;
  std::string base = working_directory();
  settings.working_directory = directory.empty() ? base : join_path(base, directory);
  settings.variables.options = variables;
  for (const auto& [name, value] : context.environment.all()) settings.variables.environment.emplace_back(name, value);
  settings.state.state_path = state;
  settings.state.state_out_path = state_out;
  settings.state.backup_path = backup;
  settings.lock = lock;
  settings.plan_time = std::chrono::seconds(plan_time_s);
  settings.lock_timeout = lock_timeout;
  return settings;
}

apply::OperationSettings RunFlags::stack_settings(Context& context, const std::string& directory) const {
  apply::OperationSettings own = settings(context, directory);
  std::vector<config::VariableOption>& options = own.variables.options;
  options.insert(options.begin(), {config::VariableOption::Kind::kFile, cluster::kValuesFile});
  for (config::VariableOption& option : options) {
    if (option.kind == config::VariableOption::Kind::kFile) option.text = join_path(working_directory(), option.text);
  }
  own.workspace = state::kDefaultWorkspace;
  own.variables.undeclared_allowed = true;
  return own;
}

Checked<std::shared_ptr<config::Configuration>> RunFlags::load_configuration(Context& context) const {
  const config::VariableSources sources = settings(context, "").variables;
  return config::load_configuration(context.files, ".", data_directory(context.environment), &sources);
}

}  // namespace terrace::cli
