// terrace validate: checks one configuration, or every stack of a cluster.
#include <algorithm>
#include <filesystem>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "apply/directory_view.h"
#include "base/own_process.h"
#include "cli/block_header.h"
#include "cli/commands/root_commands.h"
#include "cli/run/cluster/each_stack.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/providers/providers.h"
#include "cli/run/run_flags.h"
#include "cli/shown_diagnostics.h"
#include "cluster/value_checks.h"
#include "cluster/values.h"
#include "diag/render.h"
#include "plan/offline.h"
#include "stacks/own_states.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;

// Validates configurations one after the other. An error in a module that stacks share is printed once.
class Validation {
 public:
  Validation(Context& context, bool json) : context_(context), json_(json) {}

  // Validates `directory`, or the working directory if it is empty. Returns false after errors.
  bool check(const RunFlags& run, const std::string& directory) {
    Providers providers(context_, nullptr);
    const std::string path = join_path(working_directory(), directory);
    apply::Operation operation(providers.effects(path), run.settings(context_, directory));
    Diagnostics diagnostics = operation.load();
    if (!diagnostics.has_errors()) diagnostics.append(operation.validate());
    return report(std::move(diagnostics), directory);
  }

  // Checks the cluster's values for these stacks and their dependencies, as far as a plan can without AWS or states.
  // Returns false after errors.
  bool check_values(const RunFlags& run, const std::vector<std::string>& names) {
    Providers providers(context_, nullptr);
    const std::map<std::string, std::string>& environment = context_.environment.all();
    Checked<stacks::StackGraph> graph =
        stacks::find_stacks(context_.files, providers.backends(), environment, run.variables);
    graph.diagnostics.append(stacks::check_own_states(context_.files, providers.backends(), graph.value));
    if (!report(std::move(graph.diagnostics), "")) return false;
    const std::vector<std::string> selected = graph.value.select(names, false, false).value;
    Checked<cluster::Values> values = cluster::read_values(context_.files, graph.value, environment, run.variables);
    warn_of_overridden_values(context_);
    Diagnostics diagnostics =
        cluster::check_values(context_.files, graph.value, selected, environment, run.variables, values.value.sources);
    diagnostics.append(values.value.unused);
    if (!report(std::move(diagnostics), "")) return false;
    bool is_valid = true;
    for (const std::string& name : selected) is_valid = evaluate(run, providers, graph.value.at(name)) && is_valid;
    return is_valid;
  }

  // Prints or collects the diagnostics that are new. Returns false if there are errors.
  bool report(Diagnostics diagnostics, const std::string& directory) {
    const bool is_valid = !diagnostics.has_errors();
    Diagnostics shown;
    Diagnostics ordered = in_order(std::move(diagnostics));
    for (Diagnostic& each : ordered.items()) {
      if (reported_.insert(place_of(each, directory)).second) shown.add(std::move(each));
    }
    warned_ = warned_ || !shown.empty();
    if (json_)
      add(shown, directory);
    else
      context_.show(shown, directory);
    return is_valid;
  }

  bool warned() const { return warned_; }

  void print_json() const {
    context_.print(Json({{"format_version", "1.0"},
                         {"valid", errors_ == 0},
                         {"error_count", errors_},
                         {"warning_count", warnings_},
                         {"diagnostics", list_}})
                       .dump(2, ' ', false, Json::error_handler_t::replace) +
                   "\n");
  }

 private:
  // Evaluates a stack with the cluster's values, and with the outputs of the stacks that were evaluated before it.
  bool evaluate(const RunFlags& run, Providers& providers, const stacks::Stack& stack) {
    const std::string path = join_path(working_directory(), stack.directory);
    const apply::Effects effects = providers.effects(path);
    apply::Operation operation(effects, run.settings(context_, stack.directory));
    Diagnostics loaded = operation.load();
    if (loaded.has_errors()) return report(std::move(loaded), stack.directory);
    std::vector<SourceFilePtr> sources;
    Checked<std::map<std::string, lang::Value>> variables =
        config::collect_variables(context_.files, *stack.configuration->root,
                                  stacks::variable_sources(stack, context_.environment.all(), run.variables), sources);
    apply::DirectoryView files(context_.files, stack.directory);
    lang::FunctionContext functions;
    functions.files = &files;
    functions.clock = &context_.clock;
    functions.random = &context_.random;
    functions.base_directory = path;
    plan::Configured desired(operation.configuration(), operation.graph(), std::move(variables.value), functions,
                             state::kDefaultWorkspace, effects.providers);
    Checked<lang::Value> outputs = plan::evaluate_offline(
        desired, effects.providers,
        [&](std::string_view address, const state::InstanceKey& key) { return outputs_read(stack, address, key); });
    outputs_[stack.name] = std::move(outputs.value);
    return report(cluster::as_if_not_applied(operation.configuration(), std::move(outputs.diagnostics)),
                  stack.directory);
  }

  lang::Value outputs_read(const stacks::Stack& stack, std::string_view address, const state::InstanceKey& key) const {
    const auto source = stack.reads.find(std::string(address));
    if (source == stack.reads.end()) return lang::Value::dynamic();
    const std::string* name = std::get_if<std::string>(&key);
    const auto read = source->second.find(name == nullptr ? "" : *name);
    const auto outputs = read == source->second.end() ? outputs_.end() : outputs_.find(read->second);
    return outputs == outputs_.end() ? lang::Value::dynamic() : outputs->second;
  }

  static std::string place_of(const Diagnostic& diagnostic, const std::string& directory) {
    const SourceRange& at = diagnostic.subject;
    const std::string place =
        at.valid() ? fmt::format("{}:{}", clean_path(join_path(directory, at.file->path)), at.start) : directory;
    return place + "\n" + diagnostic.summary + "\n" + diagnostic.detail;
  }

  void add(const Diagnostics& diagnostics, const std::string& directory) {
    const Diagnostics shown = without_secrets(diagnostics, context_.typed);
    for (const Diagnostic& diagnostic : shown.items()) {
      (diagnostic.severity == Severity::kError ? errors_ : warnings_) += 1;
      Json one = diagnostic_json(diagnostic, block_header);
      if (!directory.empty() && one.contains("range"))
        one["range"]["filename"] = clean_path(join_path(directory, one["range"]["filename"].get<std::string>()));
      list_.push_back(std::move(one));
    }
  }

  Context& context_;
  bool json_;
  bool warned_ = false;
  int errors_ = 0, warnings_ = 0;
  Json list_ = Json::array();
  std::set<std::string> reported_;
  std::map<std::string, lang::Value> outputs_;  // of the stacks that were evaluated
};

// The values cannot be checked while a stack does not load. That is no error of the stacks that were named.
Diagnostics other_broken_stack(Context& context, const std::vector<std::string>& names) {
  Diagnostics diagnostics;
  for (const std::string& name : stack_names(context)) {
    if (std::ranges::count(names, name) > 0 ||
        !config::load_configuration(context.files, "stacks/" + name, data_directory(context.environment))
             .diagnostics.has_errors())
      continue;
    diagnostics.warning("cluster.tfvars was not checked",
                        fmt::format("The stack {0} has errors. To see them, run \"terrace validate {0}\".", name));
    break;
  }
  return diagnostics;
}

}  // namespace

int validate_command(Context& context, const Arguments& arguments) {
  bool json = false, no_tests = false;
  std::string tests;
  Flags flags("validate [options] [DIR]",
              "Checks whether a configuration is valid. Needs no variables, state, credentials or network. In a "
              "cluster directory, validate [STACK...|all] also checks cluster.tfvars, with every check of a plan that "
              "needs neither AWS nor a state.");
  flags.boolean("json", &json, "Print the result as JSON.");
  flags.boolean("no-tests", &no_tests, "For compatibility with Terraform. Has no effect.");
  flags.text("test-directory", &tests, "DIR", "For compatibility with Terraform. Has no effect.");
  RunFlags run;
  run.add_variables_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  const bool is_cluster = is_cluster_directory(context.files);
  if (!is_cluster && rest.size() > 1) return too_many_arguments(context, "validate");
  std::vector<std::string> names;
  if (is_cluster) names = chosen_stacks(context, rest);
  if (is_cluster && names.empty()) return 1;

  Validation validation(context, json);
  std::vector<std::string> failed;
  for (const std::string& name : names) {
    if (!validation.check(run, "stacks/" + name)) failed.push_back(name);
  }
  bool is_valid = is_cluster ? failed.empty() : validation.check(run, rest.empty() ? "" : rest[0]);
  if (is_cluster && is_valid) {
    Diagnostics unchecked = other_broken_stack(context, names);
    is_valid = unchecked.empty() ? validation.check_values(run, names) : validation.report(std::move(unchecked), "");
  }
  if (json) {
    validation.print_json();
    return is_valid ? 0 : 1;
  }
  print_failed(context, failed, names.size());
  if (!is_valid) return 1;
  context.print(context.style("[green][bold]Success![reset] ") +
                (is_cluster && names.size() > 1
                     ? fmt::format("The configurations of all {} stacks are valid", names.size())
                     : std::string("The configuration is valid")) +
                (validation.warned() ? ", but there were some\nvalidation warnings as shown above.\n\n" : ".\n\n"));
  return 0;
}

}  // namespace terrace::cli
