// plan, apply, destroy and refresh on one root module.
#include "cli/commands/root_commands.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include <fmt/format.h>

#include "base/build_info.h"
#include "base/own_process.h"
#include "cli/commands/commands.h"
#include "cli/commands/generated_configuration.h"
#include "cli/commands/saved_plans.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster/each_stack.h"
#include "cli/run/cluster/stack_folder.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/providers/providers.h"
#include "cli/run/run_flags.h"
#include "cli/run/signals.h"
#include "cli/run/variable_questions.h"
#include "cli/views/plan_page.h"
#include "cli/views/run_view.h"
#include "cluster/node_config/check.h"
#include "cluster/run/cluster_plan.h"
#include "lang/function.h"
#include "plan/configured.h"
#include "plan/plan_file.h"

namespace terrace::cli {

namespace {

int no_configuration(Context& context) {
  return context.fail("No configuration files",
                      "The current directory has no *.tf or *.tf.json files, and is not a cluster directory either. "
                      "Change to the directory of a configuration or a cluster, or use -chdir.");
}

// Without what `check` blocks and their data sources warn of.
Diagnostics without_checks(Diagnostics diagnostics, const plan::Plan& plan) {
  std::set<std::string> checking;
  for (const plan::ResourceChange& change : plan.changes) {
    if (change.reason == plan::ActionReason::kReadBecauseCheckNested) checking.insert(plan.address_of(change));
  }
  Diagnostics rest;
  for (Diagnostic& one : diagnostics.items()) {
    bool of_check = one.code == Code::kCheckAssertion || checking.contains(one.address);
    if (one.severity == Severity::kError || !of_check) rest.add(std::move(one));
  }
  return rest;
}

// Returns an error for the first planning option that asks for something else than the saved plan does.
Diagnostics check_planning_options(const RunFlags& flags, const plan::Plan& plan) {
  const auto differs = [](const std::vector<std::string>& given, const std::vector<std::string>& planned) {
    return !given.empty() && std::set(given.begin(), given.end()) != std::set(planned.begin(), planned.end());
  };
  const std::pair<const char*, bool> options[] = {
      {"-target", differs(flags.targets, plan.targets)},
      {"-exclude", differs(flags.excludes, plan.excludes)},
      {"-replace", differs(flags.replaces, plan.replaces)},
      {"-destroy", flags.destroy && plan.mode != plan::Mode::kDestroy},
      {"-refresh-only", flags.refresh_only && plan.mode != plan::Mode::kRefreshOnly}};
  for (const auto& [option, conflicts] : options) {
    if (conflicts) return conflicting_option_error(option);
  }
  return {};
}

// Runs plan and, where asked, apply; the one path of plan, apply, destroy and refresh.
class RootRun {
 public:
  RootRun(Context& context, RunFlags flags)
      : context_(context),
        flags_(std::move(flags)),
        providers_(context, nullptr),
        registry_(providers_.registry(working_directory())),
        view_(flags_.json ? make_json_view(context) : make_text_view(context, flags_.compact_warnings)) {
    flags_.input = flags_.input && may_ask(context_);
    if (context.json_file) view_ = make_both_views(std::move(view_), make_json_view(context));
  }

  int plan() {
    GeneratedConfiguration generated(context_, flags_, flags_.generated);
    if (!flags_.generated.empty() && !generated.make()) return 1;
    files_ = generated.files();
    Signals signals(context_);
    start();
    bool planned = make_plan("OperationTypePlan");
    if (planned && !flags_.out.empty()) planned = write_plan();
    if (planned) planned = gate_.show_losses(operation_->run().plan());
    close();
    if (!planned) return 1;
    view_->saved(operation_->run().plan(), flags_.out);
    const bool has_changes = plan::has_changes(operation_->run().plan());
    operation_->keep_until_exit();
    return flags_.detailed_exitcode && has_changes ? 2 : 0;
  }

  int apply() {
    if (!flags_.consent.auto_approve && (flags_.json || !flags_.input)) return refuse_to_ask();
    Signals signals(context_);
    if (!gate_.open(running_command(), flags_, flags_.mode())) return 1;
    start();
    bool good = make_plan("OperationTypeApply");
    return finish_apply(good, signals);
  }

  int apply_file(const std::string& path) {
    Signals signals(context_);
    Result<std::string, FileError> bytes = context_.files.read(path);
    if (!bytes) {
      return fail("Failed to load plan file",
                  bytes.error().message + ". Give the path of a plan file that was created by \"terrace plan -out\".");
    }
    if (cluster::is_cluster_plan(*bytes)) {
      return fail("The plan is for a cluster, not for one stack",
                  fmt::format("{} has the plans of a cluster's stacks. Nothing was changed. Apply it in the cluster "
                              "directory, which has cluster.tfvars.",
                              path));
    }
    Checked<plan::SavedPlan> saved =
        plan::decode_plan(*bytes, path, registry_, providers_.effects(working_directory()).prepare_providers);
    saved.diagnostics.append(flags_.check(context_));
    if (!saved.diagnostics.has_errors()) saved.diagnostics.append(check_planning_options(flags_, saved.value.plan));
    view_->diagnostics(saved.diagnostics);
    flags_.consent.auto_approve = true;  // a saved plan is applied without a question
    if (saved.diagnostics.has_errors() || !gate_.open(running_command(), flags_, saved.value.plan.mode)) return 1;
    start();
    Diagnostics diagnostics = operation_->load(saved.value);
    bool good = diagnostics.has_errors() || wait_for(operation_->open("OperationTypeApply"), diagnostics);
    if (good && !diagnostics.has_errors()) diagnostics.append(operation_->restore(std::move(saved.value.plan)));
    good = good && !diagnostics.has_errors();
    if (good) view_->loaded(operation_->run().plan());
    view_->diagnostics(diagnostics);
    return finish_apply(good, signals);
  }

 private:
  int finish_apply(bool has_plan, Signals& signals) {
    const auto ask = [&] { return approved(); };
    const bool good = has_plan && gate_.pass(operation_->run().plan(), flags_, ask, [&] { return carry_out(signals); });
    close();
    return good ? 0 : 1;
  }

  void start() {
    const apply::Effects own = providers_.effects(working_directory(), &view_->plan_observer());
    operation_ = std::make_unique<apply::Operation>(
        apply::Effects{files_ == nullptr ? own.files : *files_, own.loop, own.random, own.providers, own.backends,
                       own.plan_observer, own.print_state, own.prepare_providers, own.prepare_files, own.check_files},
        flags_.settings(context_, ""));
  }

  // Asks for variables that have no value, and goes on with the answers.
  void ask() {
    if (flags_.json || !flags_.input || !operation_->loaded()) return;
    std::vector<config::VariableOption> answers =
        ask_for_variables(context_, *operation_->configuration().root, operation_->settings().variables);
    if (answers.empty()) return;
    flags_.variables.insert(flags_.variables.end(), answers.begin(), answers.end());
    const std::unique_ptr<apply::Operation> before = std::move(operation_);
    start();
    operation_->load(*before);
  }

  void close() {
    gate_.close();
    if (!context_.signals->interrupt.requested) return view_->diagnostics(context_.loop.run(operation_->close()));
    (void)run_within(context_.loop, kUnlockingTime, operation_->close());
    context_.loop.drop_tasks();
  }

  // What changes nothing: the first signal ends it. False then.
  bool wait_for(Task<Diagnostics> task, Diagnostics& diagnostics) {
    std::optional<Diagnostics> said = context_.signals->run(std::move(task));
    if (said) diagnostics.append(std::move(*said));
    return said.has_value();
  }

  int fail(std::string summary, std::string detail) {
    Diagnostics diagnostics;
    diagnostics.error(std::move(summary), std::move(detail));
    view_->diagnostics(diagnostics);
    return 1;
  }

  // Plans and shows it. False after errors, which were shown.
  bool make_plan(const char* operation) {
    Diagnostics diagnostics = flags_.check(context_);
    const plan::Plan* plan = nullptr;
    if (!diagnostics.has_errors()) diagnostics.append(operation_->load());
    if (!diagnostics.has_errors()) ask();
    if (!diagnostics.has_errors() && !wait_for(operation_->open(operation), diagnostics)) return false;
    if (!diagnostics.has_errors()) {
      if (!wait_for(operation_->plan(flags_.plan_options()), diagnostics)) return false;
      // What a failed object would have given is unknown; errors that say only this are left out.
      Diagnostics causes = plan::without_unknown_counts(diagnostics);
      if (causes.has_errors()) diagnostics = std::move(causes);
      cluster::node_config::advise_on_templates(diagnostics);
      plan = &operation_->run().plan();
      view_->planned(*plan, registry_, diagnostics.has_errors());
    }
    // An apply that asks nobody runs the checks once more, and says then what came of them.
    const bool wrong = diagnostics.has_errors();
    const bool again = flags_.consent.auto_approve && !wrong;
    view_->diagnostics(again ? without_checks(diagnostics, operation_->run().plan()) : diagnostics);
    return (flags_.html.empty() || write_page(plan, diagnostics)) && !wrong;
  }

  // `plan` is null where there is none.
  bool write_page(const plan::Plan* plan, const Diagnostics& diagnostics) {
    const std::string here = std::filesystem::path(working_directory()).filename().string();
    return write_plan_page(context_, flags_.html, here, {{here, {}, plan, &registry_, diagnostics, ""}});
  }

  bool write_plan() {
    plan::SavedPlan saved = operation_->saved();
    saved.settings[schema::kProvidersSetting] = providers_.selection(working_directory());
    saved.settings["terrace"] = kBuild;
    std::string bytes = plan::encode_plan(saved, registry_);
    Status<FileError> written = context_.files.write_atomic(flags_.out, bytes, 0600);
    if (!written) fail("Failed to write plan file", written.error().message);
    return written.ok();
  }

  int refuse_to_ask() {
    return fail("Plan file or auto-approve required",
                fmt::format("terrace cannot ask for interactive approval when {} is set. You can either apply a saved "
                            "plan file, or enable the -auto-approve option.",
                            flags_.json ? "-json" : "-input=false"));
  }

  bool approved() {
    bool destroy = flags_.destroy;
    bool yes = approve(
        context_, destroy ? "Do you really want to destroy all resources?" : "Do you want to perform these actions?",
        destroy ? "  terrace will destroy all your managed infrastructure, as shown above.\n  There is no undo. Only "
                  "'yes' will be accepted to confirm."
                : "  terrace will perform the actions described above.\n  Only 'yes' will be accepted to approve.");
    if (!yes) context_.print(destroy ? "Destroy cancelled.\n" : "Apply cancelled.\n");
    return yes;
  }

  bool carry_out(Signals& signals) {
    apply::Options options;
    if (flags_.parallelism > 0) options.parallelism = flags_.parallelism;
    options.interrupt = &signals.interrupt;
    signals.is_changing = true;
    options.observer = &view_->apply_observer();
    SystemProcesses processes(context_.network);
    options.processes = &processes;
    apply::ApplyResult result = context_.loop.run(operation_->apply(options));
    if (!operation_->run().plan().targets.empty()) {
      result.diagnostics.warning(
          "Applied changes may be incomplete",
          "The plan was created with the -target option in effect, so some changes requested in the configuration may "
          "have "
          "been ignored and the output values may not be fully updated. Run the following command to verify that no "
          "other "
          "changes are pending:\n    terrace plan\n\nNote that the -target option is not suitable for routine use, and "
          "is "
          "provided only for exceptional situations such as recovering from errors or mistakes, or when terrace "
          "specifically suggests to use it as part of an error message.");
    }
    view_->diagnostics(result.diagnostics);
    view_->applied(result, operation_->session().state(), flags_.is_destroy);
    return !result.diagnostics.has_errors() && !result.interrupted;
  }

  Context& context_;
  RunFlags flags_;
  Providers providers_;
  schema::ProviderRegistry& registry_;
  std::unique_ptr<RunView> view_;
  FileSystem* files_ = nullptr;  // with generated configuration; null for the disk alone
  std::unique_ptr<apply::Operation> operation_;
  FolderGate gate_{context_, [this](const Diagnostics& found) { view_->diagnostics(found); }};
};

}  // namespace

int plan_command(Context& context, const Arguments& arguments) {
  RunFlags run;
  Flags flags("plan [options]",
              "Shows the changes that an apply would make, without making them. In a cluster directory: plan [options] "
              "[STACK...|existing|all].");
  run.add_to(flags, true, false);
  flags.text("generate-config-out", &run.generated, "PATH",
             "Write the missing configuration for the objects in import blocks to this file.");
  flags.text("out", &run.out, "PATH", "Save the plan to this file. Apply it with \"terrace apply PATH\".");
  flags.text("html", &run.html, "FILE",
             "Also write the plan to this file, as a web page with a graph of the stacks, filters and a search.");
  flags.boolean("detailed-exitcode", &run.detailed_exitcode,
                "Exit code 2 if there are changes, 0 if there are none, 1 on errors.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (!run.open_json_file(context)) return 1;
  if (is_cluster_directory(context.files)) return plan_stacks(context, run, rest);
  if (!rest.empty()) return too_many_arguments(context, "plan");
  if (!run.destroy && !has_configuration(context)) return no_configuration(context);
  return RootRun(context, run).plan();
}

int apply_command(Context& context, const Arguments& arguments) {
  RunFlags run;
  Flags flags("apply [options] [PLAN]",
              "Creates or updates infrastructure according to the configuration or to a saved plan. Shows the plan and "
              "asks for approval first. In a cluster directory: apply [options] [STACK...|existing|all|PLAN].");
  run.add_to(flags, true, true);
  run.add_data_loss_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (!run.open_json_file(context)) return 1;
  if (is_cluster_directory(context.files)) {
    const bool is_saved = rest.size() == 1 && names_file(context, rest[0]);
    return is_saved ? apply_cluster_plan(context, run, rest[0]) : apply_stacks(context, run, rest);
  }
  if (rest.size() > 1)
    return context.fail("Too many command line arguments", "Expected at most one positional argument: a plan file.");
  if (rest.size() == 1) return RootRun(context, run).apply_file(rest[0]);
  if (!run.destroy && !has_configuration(context)) return no_configuration(context);
  return RootRun(context, run).apply();
}

int destroy_command(Context& context, const Arguments& arguments) {
  RunFlags run;
  Flags flags("destroy [options]",
              "Destroys all infrastructure in the state. Shows the plan and asks for approval first. In a cluster "
              "directory: destroy [options] [STACK...|existing|all].");
  run.add_to(flags, true, true);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (!run.open_json_file(context)) return 1;
  run.set_destroy_command();
  if (is_cluster_directory(context.files)) return apply_stacks(context, run, rest);
  if (!rest.empty()) return too_many_arguments(context, "destroy");
  return RootRun(context, run).apply();
}

int refresh_command(Context& context, const Arguments& arguments) {
  RunFlags run;
  Flags flags(
      "refresh [options]",
      "Updates the state to match the real infrastructure. The same as \"terrace apply -refresh-only -auto-approve\".");
  run.add_to(flags, true, true);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (!run.open_json_file(context)) return 1;
  run.refresh_only = true;
  run.consent.auto_approve = true;
  if (is_cluster_directory(context.files)) return apply_stacks(context, run, rest);
  if (!rest.empty()) return too_many_arguments(context, "refresh");
  if (!has_configuration(context)) return no_configuration(context);
  return RootRun(context, run).apply();
}

}  // namespace terrace::cli
