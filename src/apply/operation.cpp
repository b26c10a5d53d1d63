#include "apply/operation.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "base/text.h"
#include "config/installed_modules.h"
#include "plan/uses.h"
#include "plan/validate.h"

namespace terrace::apply {

namespace {

// The moment of 2015-08-30T12:36:00Z; zero for anything else.
Duration parse_rfc3339(const std::string& text) {
  int year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0;
  if (std::sscanf(text.c_str(), "%d-%d-%dT%d:%d:%dZ", &year, &month, &day, &hour, &minute, &second) != 6)
    return Duration::zero();
  std::chrono::sys_days date = std::chrono::year(year) / std::chrono::month(static_cast<unsigned>(month)) /
                               std::chrono::day(static_cast<unsigned>(day));
  return date.time_since_epoch() + std::chrono::hours(hour) + std::chrono::minutes(minute) +
         std::chrono::seconds(second);
}

}  // namespace

Operation::Operation(Effects effects, OperationSettings settings)
    : effects_(std::move(effects)), settings_(std::move(settings)), files_(effects_.files, settings_.directory) {}

Operation::~Operation() = default;

Diagnostics Operation::load_from(FileSystem& files, const config::VariableSources& variables) {
  Checked<std::shared_ptr<config::Configuration>> loaded =
      config::load_configuration(files, ".", effects_.backends.data_directory(), &variables);
  Diagnostics diagnostics = std::move(loaded.diagnostics);
  configuration_ = std::move(loaded.value);
  if (diagnostics.has_errors()) return diagnostics;
  Checked<config::ObjectGraph> graph = config::build_object_graph(*configuration_);
  diagnostics.append(std::move(graph.diagnostics));
  if (diagnostics.has_errors()) return diagnostics;
  graph_ = std::move(graph.value);
  if (effects_.prepare_providers) diagnostics.append(effects_.prepare_providers(plan::uses_of(*graph_)));
  return diagnostics;
}

Diagnostics Operation::load() {
  return load_from(files_, settings_.variables);
}

void Operation::load(const Operation& before) {
  configuration_ = before.configuration_;
  graph_ = before.graph_;
  validated_ = before.validated_;
}

Diagnostics Operation::load(const plan::SavedPlan& saved) {
  saved_files_ = std::make_unique<DirectoryView>(effects_.files, settings_.directory, saved.sources);
  variables_ = saved.plan.variables;
  // Sources of modules may name them.
  config::VariableSources variables = settings_.variables;
  for (const auto& [name, variable] : variables_) {
    if (variable.value.has_content() && variable.value.type() == lang::Type::string())
      variables.options.push_back({config::VariableOption::Kind::kValue, name + "=" + variable.value.as_string()});
  }
  settings_.plan_time = parse_rfc3339(saved.plan.timestamp);
  auto setting = [&saved](const char* name) {
    auto found = saved.settings.find(name);
    return found == saved.settings.end() ? std::string() : found->second;
  };
  if (settings_.state.state_path.empty()) settings_.state.state_path = setting("state");
  if (settings_.state.state_path.empty()) planned_store_ = setting("store");
  planned_workspace_ = setting("workspace");
  planned_ephemeral_ = split(setting("ephemeral"), ' ');
  return load_from(*saved_files_, variables);
}

plan::SavedPlan Operation::saved() {
  run_->add_dependencies();
  plan::SavedPlan saved;
  saved.plan = run_->plan();
  for (const auto& [directory, module] : configuration_->modules) {
    for (const hcl::File& file : module->files) saved.sources[file.source->path] = file.source->text;
  }
  // Which modules those files are.
  const std::string installed = config::installed_modules_path(effects_.backends.data_directory());
  DirectoryView files(effects_.files, settings_.directory);
  if (const Result<std::string, FileError> text = files.read(installed)) saved.sources[installed] = *text;
  // Of ephemeral variables only the names are saved.
  std::vector<std::string> ephemeral;
  for (const auto& [name, variable] : configuration_->root->variables) {
    const auto given = saved.plan.variables.find(name);
    if (!variable.ephemeral || given == saved.plan.variables.end()) continue;
    if (!given->second.value.is_null()) ephemeral.push_back(name);
    saved.plan.variables.erase(given);
  }
  if (!ephemeral.empty()) saved.settings["ephemeral"] = joined(ephemeral, " ");
  saved.settings["state"] = settings_.state.state_path;
  saved.settings["store"] = store_->name();
  saved.settings["workspace"] = settings_.workspace;
  return saved;
}

Task<Diagnostics> Operation::open_store() {
  Diagnostics diagnostics;
  if (settings_.workspace.empty()) {
    Checked<std::string> selected = effects_.backends.workspace(files_);
    if (selected.diagnostics.has_errors()) co_return selected.diagnostics;
    settings_.workspace = selected.value;
  }
  if (!planned_workspace_.empty() && planned_workspace_ != settings_.workspace) {
    diagnostics.error(
        fmt::format("The plan file describes changes to the \"{}\" workspace, but the \"{}\" workspace is currently in "
                    "use.",
                    planned_workspace_, settings_.workspace),
        fmt::format("Applying this plan with the incorrect workspace selected could result in state being stored in an "
                    "unexpected location, or a downstream error when terrace attempts apply a plan using the other "
                    "workspace's state. If you'd like to continue to use the plan file, you must run \"terrace "
                    "workspace select {}\" to select the matching workspace.\nIn future make sure the selected "
                    "workspace is not changed between creating and applying a plan file.",
                    planned_workspace_));
    co_return diagnostics;
  }
  Checked<std::unique_ptr<state::Backend>> opened =
      co_await effects_.backends.open(files_, *configuration_->root, settings_.state);
  backend_ = std::move(opened.value);
  if (backend_) store_ = backend_->store(settings_.workspace);
  // Lineage and serial can't tell two states apart that were never written.
  if (store_ && !planned_store_.empty() && clean_path(planned_store_) != clean_path(store_->name()))
    opened.diagnostics.error("The plan is for another state",
                             fmt::format("The plan was made with the state at {}, but this directory uses {}. Nothing "
                                         "was changed. Run \"terrace init\" with the backend settings of the plan.",
                                         planned_store_, store_->name()));
  co_return std::move(opened.diagnostics);
}

lang::FunctionContext Operation::functions() {
  lang::FunctionContext functions;
  functions.files = &files_;
  functions.clock = &effects_.loop.clock();
  functions.random = &effects_.random;
  functions.base_directory = settings_.working_directory;
  return functions;
}

Diagnostics Operation::validate() {
  lang::FunctionContext context = functions();
  context.pure = true;
  return plan::validate(*configuration_, *graph_, std::move(context), effects_.providers);
}

std::vector<schema::TypeUse> Operation::needed_uses() {
  lang::FunctionContext context = functions();
  context.pure = true;
  return plan::needed_uses(*configuration_, *graph_, std::move(context), effects_.providers);
}

Checked<std::map<std::string, lang::Value>> Operation::compare_with_planned_variables() {
  const std::map<std::string, config::Variable>& declared = configuration_->root->variables;
  const auto differs = [&](const std::string& name, const lang::Value& given) {
    const config::Variable& variable = declared.at(name);
    const auto saved = variables_.find(name);
    const lang::Value planned =
        saved != variables_.end() ? saved->second.value : variable.default_value.value_or(lang::Value());
    if (variable.ephemeral || (given.is_null() && planned.is_null())) return false;
    return !given.without_marks_deep().identical(planned.without_marks_deep());
  };
  config::Module optional;
  optional.variables = declared;
  for (auto& [name, variable] : optional.variables) {
    if (!variable.default_value) variable.default_value = lang::Value();
  }
  config::VariableSources sources = settings_.variables;
  sources.environment.clear();
  sources.directory = "/dev/null";  // no terraform.tfvars
  Checked<std::map<std::string, lang::Value>> given =
      config::collect_variables(files_, optional, sources, kept_sources_);
  for (const auto& [name, value] : given.value) {
    if (!differs(name, value)) continue;
    given.diagnostics.error("Can't change variable when applying a saved plan",
                            fmt::format("-var or -var-file gives the variable \"{}\" a different value than the saved "
                                        "plan has. Nothing was changed. Omit the option, or create a new plan with it.",
                                        name));
  }
  sources = settings_.variables;
  sources.options.clear();
  sources.directory = ".";
  const std::map<std::string, lang::Value> ambient =
      config::collect_variables(files_, optional, sources, kept_sources_).value;
  for (const auto& [name, value] : ambient) {
    const bool is_exported =
        std::ranges::count(sources.environment, "TF_VAR_" + name, &std::pair<std::string, std::string>::first) > 0;
    if (!is_exported || given.value.contains(name) || !differs(name, value)) continue;
    given.diagnostics.warning(
        "Ignoring variable when applying a saved plan",
        fmt::format("TF_VAR_{} differs from the value in the saved plan. The plan's value is used.", name));
  }
  return given;
}

// A saved plan has the values of all but the ephemeral ones.
Diagnostics Operation::collect_variables() {
  config::VariableSources sources = settings_.variables;
  sources.directory = ".";
  config::Module unsaved;
  Diagnostics diagnostics;
  if (saved_files_) {
    Checked<std::map<std::string, lang::Value>> options = compare_with_planned_variables();
    diagnostics = std::move(options.diagnostics);
    if (diagnostics.has_errors()) return diagnostics;
    // The options have just been read.
    sources.options.clear();
    for (auto& [name, value] : options.value) sources.assigned[name].value = std::move(value);
    for (const auto& [name, variable] : configuration_->root->variables) {
      if (!variable.ephemeral || variables_.contains(name)) continue;
      config::Variable& wanted = unsaved.variables[name] = variable;
      if (std::find(planned_ephemeral_.begin(), planned_ephemeral_.end(), name) != planned_ephemeral_.end())
        wanted.default_value.reset();
    }
    if (unsaved.variables.empty()) return diagnostics;
    sources.undeclared_allowed = true;
  }
  const config::Module& module = saved_files_ ? unsaved : *configuration_->root;
  Checked<std::map<std::string, lang::Value>> given = config::collect_variables(files_, module, sources, kept_sources_);
  for (auto& [name, value] : given.value) {
    auto declared = module.variables.find(name);
    variables_[name] =
        plan::Variable{std::move(value), declared != module.variables.end() && declared->second.sensitive};
  }
  for (Diagnostic& one : given.diagnostics.items()) {
    if (saved_files_ && one.code == Code::kVariableNotSet)
      one.detail += " The variable is ephemeral, so the plan file does not hold its value.";
  }
  diagnostics.append(std::move(given.diagnostics));
  return diagnostics;
}

Task<Diagnostics> Operation::open(std::string operation) {
  Diagnostics diagnostics;
  // What is wrong in the files is said before anybody waits for a lock or a network. A saved plan has been through
  // this.
  if (settings_.validates && !saved_files_ && !validated_) {
    Diagnostics invalid = validate();
    if (invalid.has_errors()) diagnostics.append(std::move(invalid));
    if (diagnostics.has_errors()) co_return diagnostics;
    validated_ = true;
  }
  diagnostics.append(collect_variables());
  if (diagnostics.has_errors()) co_return diagnostics;
  Task<Diagnostics> opening_store = open_store();
  diagnostics.append(co_await opening_store);
  if (diagnostics.has_errors()) co_return diagnostics;
  std::map<std::string, lang::Value> values;
  for (const auto& [name, variable] : variables_) values[name] = variable.value;
  lang::FunctionContext context = functions();
  if (settings_.plan_time == Duration::zero()) settings_.plan_time = effects_.loop.clock().wall();
  context.plan_time = settings_.plan_time;
  session_ = std::make_unique<state::StateSession>(*store_, files_, effects_.loop, effects_.random, "errored.tfstate",
                                                   effects_.print_state);
  if (!settings_.lock && operation == "OperationTypePlan") session_->only_read();
  if (settings_.lock) {
    Task<Diagnostics> locking = session_->lock(std::move(operation), settings_.lock_timeout);
    diagnostics.append(co_await locking);
    if (diagnostics.has_errors()) co_return diagnostics;
  }
  Task<Diagnostics> opening = session_->open();
  diagnostics.append(co_await opening);
  if (effects_.prepare_providers) diagnostics.append(effects_.prepare_providers(plan::uses_of(session_->state())));
  // Only now are the schemas final: the state has a say in which provider serves a type.
  desired_ = std::make_unique<plan::Configured>(*configuration_, *graph_, std::move(values), std::move(context),
                                                settings_.workspace, effects_.providers);
  if (effects_.prepare_files && !diagnostics.has_errors()) {
    Task<Diagnostics> preparing = effects_.prepare_files(*configuration_, variables_, session_->state());
    diagnostics.append(co_await preparing);
  }
  run_ = std::make_unique<plan::PlanRun>(plan::Environment{effects_.loop, effects_.providers, effects_.plan_observer},
                                         *desired_, *session_);
  co_return diagnostics;
}

Task<Diagnostics> Operation::plan(plan::PlanOptions options) {
  Diagnostics diagnostics;
  if (effects_.check_files && options.mode == plan::Mode::kNormal) diagnostics = effects_.check_files();
  if (diagnostics.has_errors()) {
    run_->plan().errored = true;
    co_return diagnostics;
  }
  options.variables = variables_;
  Task<Diagnostics> making = run_->make(std::move(options));
  diagnostics.append(co_await making);
  run_->plan().timestamp = rfc3339(settings_.plan_time);
  co_return diagnostics;
}

Task<ApplyResult> Operation::apply(Options options) {
  options.directory = settings_.directory;
  Task<ApplyResult> applying = terrace::apply::apply(*run_, *session_, effects_.loop, effects_.random, options);
  co_return co_await applying;
}

void Operation::keep_until_exit() {
  static auto* kept = new std::vector<std::pair<std::shared_ptr<config::Configuration>, plan::Plan>>;
  kept->emplace_back(configuration_, std::move(run_->plan()));
}

Task<Diagnostics> Operation::close() {
  if (!session_) co_return Diagnostics{};
  Task<Diagnostics> unlocking = session_->unlock();
  Diagnostics diagnostics = co_await unlocking;
  if (run_) {  // of a plan that was interrupted
    Task<Diagnostics> closing = run_->ephemerals().close();
    diagnostics.append(co_await closing);
  }
  co_return diagnostics;
}

}  // namespace terrace::apply
