#include "cli/commands/stack_commands.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/own_process.h"
#include "base/shell.h"
#include "cli/commands/commands.h"
#include "cli/commands/saved_plans.h"
#include "cli/run/cluster/health_wait.h"
#include "cli/run/cluster/passphrase.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/providers/providers.h"
#include "cli/run/signals.h"
#include "cli/run/stacks/cluster_run.h"
#include "cli/views/apply_text.h"
#include "cli/views/state_view.h"
#include "cluster/account/listed_applications.h"
#include "cluster/cluster_lock.h"
#include "cluster/directory/wanted_stacks.h"
#include "cluster/edits/database_changes.h"
#include "cluster/may_change.h"
#include "cluster/run/cluster_plan.h"
#include "cluster/run/first_run.h"
#include "cluster/run/local_files.h"
#include "cluster/run/stack_import.h"
#include "cluster/run/state_checks.h"
#include "cluster/state_values.h"
#include "cluster/states/moved_states.h"
#include "cluster/value_checks.h"
#include "cluster/values.h"
#include "json_format/json_values.h"
#include "json_format/state_json.h"
#include "stacks/stacks.h"

namespace terrace::cli {

bool choose_stacks(Context& context, ClusterAccess& access, ClusterRun& run, const RunFlags& flags,
                   const Arguments& names) {
  for (const std::string& name : names) {
    const Result<std::string, FileError> bytes = names_file(context, name) ? context.files.read(name) : std::string();
    if (bytes && cluster::is_cluster_plan(*bytes))
      return context.refuse("A plan file is not a stack",
                            fmt::format("A saved plan names its stacks itself. To apply it, run:\n\n  terrace apply {}",
                                        shell_word(name)));
  }
  const bool is_found = flags.destroy || flags.refresh_only ? run.find(names, flags.destroy) : run.find_wanted(names);
  if (!is_found || show_refusal(context, flags, access.values().unused)) return false;
  std::vector<SourceFilePtr> sources;
  if (show_refusal(context, flags,
                   cluster::check_values(context.files, access.stacks(), run.selected(), context.environment.all(),
                                         flags.variables, sources)))
    return false;
  return flags.saved == nullptr || run.fits_saved_plan();
}

int plan_stacks(Context& context, const RunFlags& flags, const Arguments& names) {
  Signals signals(context);
  if (selects_stacks(context, flags.out))
    return context.fail("Invalid value for -out",
                        fmt::format("\"terrace apply {0}\" would mean the stacks, not the plan. Choose another name, "
                                    "such as {0}.tfplan.",
                                    flags.out));
  ClusterAccess access(context);
  ClusterRun run(context, access, flags);
  if (!choose_stacks(context, access, run, flags, names) || !run.preview_gate()) return 1;
  run.plan("OperationTypePlan");
  int code = run.show_plans(Listing::kFull);
  if (code == 0 && !run.show_node_changes()) code = 1;
  if (code == 0 && run.has_changes()) run.show_disk_growth();
  if (code == 0 && !flags.out.empty() && !run.save(names)) code = 1;
  if (code == 0 && !run.show_data_loss()) code = 1;
  if (!flags.html.empty() && !run.write_page(flags.html)) code = 1;
  run.close();
  if (code != 0) return code;
  return flags.detailed_exitcode && run.has_changes() ? 2 : 0;
}

namespace {

// The result of an apply, for the steps after it.
struct Applied {
  std::vector<std::string> stacks;
  std::vector<std::string> roles_to_roll;  // roles whose running nodes are now out of date
  bool has_failed = false;                 // the apply itself failed, and was not interrupted
};

int fail_before_plan(Context& context, const RunFlags& flags, const Error& error) {
  if (error.code == Error::kShown || error.code == Error::kInterrupted) return context.fail(error);
  Diagnostics diagnostics;
  diagnostics.error(error.message, error.detail);
  show_refusal(context, flags, diagnostics);
  return 1;
}

// The last lines of `up` in a directory whose values choose the stacks.
void show_next_steps(Context& context, ClusterAccess& access) {
  const auto applied = [&](const std::string& stack) {
    return access.has_stack(stack) ? access.root_state(stack).read().value_or(state::State()) : state::State();
  };
  if (!context.check(access.connect())) return;
  const state::State https = applied("https");
  context.print(tasks_text(
      context, cluster::operator_tasks(access, applied("route53"), https, cluster::resolver_for(access.aws()))));
  if (applied("worker").resources.empty()) return;
  const std::vector<cluster::ListedEntry> apps = cluster::listed_entries(access.values());
  if (!cluster::objects_of_type(https, "aws_lb").empty())
    context.print(fmt::format("\nApplications get addresses such as https://{}.{}/",
                              apps.empty() ? "NAME" : apps.front().name, access.values().text("domain")));
  context.print(context.style("\n[bold]Next:[reset]") + " terrace apps deploy FOLDER\n");
}

int apply_all(Context& context, ClusterAccess& access, const RunFlags& flags, const Arguments& names, Listing listing,
              Applied& applied) {
  Signals signals(context);
  ClusterRun run(context, access, flags);
  if (!choose_stacks(context, access, run, flags, names) || !run.open_gate(running_command(), names)) return 1;
  const bool is_guided = run.is_guided();
  cluster::FirstRun first(access, run.selected(),
                          {is_guided && !flags.skips_checks, is_guided || flags.creates_key, is_guided},
                          [&](bool is_new) { return ask_passphrase(context, is_new); });
  if (const Status<> prepared = first.before_plan(); !prepared.ok())
    return fail_before_plan(context, flags, prepared.error());
  run.plan("OperationTypeApply");
  int code = run.show_plans(listing);
  if (code == 0 && run.has_changes() && !run.show_node_changes()) code = 1;
  if (code == 0) run.show_disk_growth();
  bool has_begun = false;
  const auto act = [&]() -> Status<> {
    if (flags.on_approval) TRY(flags.on_approval());
    context.has_changed = context.has_changed || first.publishes_secrets();
    TRY(first.after_approval(run.gate().lock()));
    has_begun = true;
    return run.apply(signals, run.gate());
  };
  if (code == 0 && run.has_work(listing)) code = run.pass_gate(act);
  if (code == 0 && !context.check(run.grow_disks())) code = 1;
  if (code == 0 && run.plans().contains(cluster::kDatabaseStack) &&
      !context.check(cluster::warn_of_pending_changes(access, *run.plan_of(cluster::kDatabaseStack))))
    code = 1;
  first.close();
  run.close();
  applied = {run.selected(), run.roles_to_roll(), has_begun && code != 0 && !signals.interrupt.requested};
  const bool shares_files = flags.saved == nullptr && flags.listed_app.empty();
  if (code == 0 && shares_files && !context.check(cluster::share_local_files(access, context.files))) code = 1;
  return code;
}

int apply_and_roll(Context& context, ClusterAccess& access, const RunFlags& flags, const Arguments& names,
                   Listing listing, Applied& applied) {
  int code = apply_all(context, access, flags, names, listing, applied);
  if (!flags.roll) return code;
  for (const std::string& role : applied.roles_to_roll) {
    if (code == 0) code = roll_after_apply(context, role, flags.consent);
  }
  return code;
}

}  // namespace

int apply_stacks(Context& context, const RunFlags& flags, const Arguments& names, Listing listing) {
  if (flags.destroy) return take_down_stacks(context, flags, names, listing);
  ClusterAccess access(context, flags.json);
  Applied applied;
  return apply_and_roll(context, access, flags, names, listing, applied);
}

int up_command(Context& context, const Arguments& arguments) {
  RunFlags run;
  bool wait = false;
  bool no_wait = false;
  constexpr Duration kNotGiven = Duration::min();
  Duration timeout = kNotGiven;
  Flags flags(
      "up [options] [STACK...|existing|all]",
      "Creates or updates stacks and the stacks they depend on. Lists all changes and asks once before making them. "
      "Independent stacks are processed in parallel. Then waits until etcd has a quorum, the nodes have registered, "
      "the swarm has formed and the load balancer has a healthy worker. After an interruption, run the same command "
      "again to continue.\n\nWithout a name, it takes the stacks that the values need, and those that exist. It also "
      "checks the account for new stacks, and creates the SSH key and the certificates of a new cluster. If "
      "cluster.tfvars lacks optional_stacks, it does neither, and takes all stacks.");
  run.add_to(flags, false, true);
  flags.boolean("create-key", &run.creates_key, "Create the SSH key of a new cluster, also without optional_stacks.");
  flags.boolean("skip-checks", &run.skips_checks, "Don't check the account first.");
  run.add_data_loss_to(flags);
  flags.boolean("roll", &run.roll,
                "After the apply, replace the nodes that run with an older image, launch template or configuration, as "
                "\"terrace roll\" does.");
  flags.boolean("no-wait", &no_wait, "Don't wait until the cluster works. This overrides -wait.");
  flags.boolean("wait", &wait, "Wait even if the endpoint is an emulator, where instances usually don't boot.");
  flags.duration("timeout", &timeout, "DURATION",
                 "How long to wait until the cluster works; 15m by default. Also limits the wait for each group's "
                 "instances, and on a terminal that for your DNS records.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (timeout != kNotGiven) context.timeout = timeout;
  if (context.timeout && timeout < Duration{0})
    return context.fail("Invalid value for -timeout", "-timeout must not be negative.");
  if (!is_cluster_directory(context.files)) return context.fail(cluster::not_a_cluster());
  if (run.destroy) return apply_stacks(context, run, rest, Listing::kCompact);
  run.is_up = !run.refresh_only;
  if (context.terminal.input_is_terminal() && !no_wait && !run.json)
    run.dns_timeout = context.timeout.value_or(std::chrono::minutes(30));
  ClusterAccess access(context, run.json);
  Applied applied;
  int code = apply_and_roll(context, access, run, rest, Listing::kCompact, applied);
  if (run.refresh_only || (code != 0 && (no_wait || !applied.has_failed))) return code;
  const HealthWait options{applied.stacks, context.timeout.value_or(std::chrono::minutes(15)), wait, run.json};
  if (code != 0) {
    show_missing_nodes(context, access, options);
    return code;
  }
  if (!no_wait) code = wait_for_cluster(context, access, options);
  if (code == 0 && !run.json && cluster::chooses_stacks(access.values())) show_next_steps(context, access);
  return code;
}

int import_stacks(Context& context, const RunFlags& flags, const Arguments& names) {
  if (names.empty())
    return context.fail("The argument STACK is missing",
                        "Name the stacks whose objects to import. For example: terrace import all");
  return run_change(context, false, [&](ClusterAccess& access) -> Status<> {
    TRY(access.read(flags.variables));
    const std::vector<std::string> selected = TRY(access.select(names, flags.only));
    TRY(cluster::may_change_states(access));
    TRY(cluster::require_current_states(access));
    TRY(access.reporter.check(cluster::check_states_are_shared(access, selected, Severity::kError)));
    cluster::ClusterLock lock(access.cluster(), access.reporter);
    if (flags.lock && cluster::has_shared_states(access.stacks())) TRY(lock.acquire("import", flags.lock_timeout));
    cluster::StackImporter importer(access);
    Providers providers(context, &importer, &access.aws_access);
    const int total = TRY(importer.run(selected, [&](const std::string& stack) {
      const std::string folder = access.folder_of(stack);
      return std::make_unique<apply::Operation>(providers.effects(join_path(working_directory(), folder)),
                                                flags.stack_settings(context, folder));
    }));
    if (total == 0) {
      context.print("Nothing to import: terrace found no object of these stacks that is missing from the states.\n");
      return {};
    }
    context.print(context.style("\n[green][bold]") + fmt::format("Imported {}.", count_text(total, "object")) +
                  context.style("[reset]") + " Nothing was changed in AWS.\n");
    if (!importer.remaining().empty())
      context.print(
          "\nThe next apply would make these changes. If it would create an object that exists, import that one by its "
          "ID.\n\n" +
          importer.remaining() + "\nFor the details, run \"terrace plan all\".\n");
    return {};
  });
}

int output_stacks(Context& context, bool json, const Arguments& names) {
  ClusterAccess access(context);
  if (!context.check(access.read())) return 1;
  const Result<std::vector<std::string>> selected = access.select(names, true);
  if (!context.check(selected)) return 1;
  nlohmann::ordered_json object = nlohmann::ordered_json::object();
  for (const std::string& name : *selected) {
    std::optional<state::State> state = access.root_state(name).read();
    if (!state) return 1;
    if (json) {
      object[name] = json_format::outputs_json(*state);
    } else {
      context.print(context.style("[bold]") + name + context.style("[reset]") +
                    (state->lineage.empty()   ? "  (never created)\n"
                     : state->outputs.empty() ? "  (no outputs)\n"
                                              : "\n"));
      std::string text = outputs_text(*state, context);
      for (std::size_t at = 0; at < text.size();) {
        std::size_t end = std::min(text.find('\n', at), text.size());
        context.print("  " + text.substr(at, end - at) + "\n");
        at = end + 1;
      }
    }
  }
  if (json) context.print(json_format::json_text(object, 2) + "\n");
  return 0;
}

int show_stacks(Context& context, bool json, const Arguments& names) {
  ClusterAccess access(context);
  if (!context.check(access.read())) return 1;
  const Result<std::vector<std::string>> selected = access.select(names, true);
  if (!context.check(selected)) return 1;
  Providers providers(context, nullptr);
  nlohmann::ordered_json object = nlohmann::ordered_json::object();
  for (const std::string& name : *selected) {
    const std::string& directory = access.stacks().at(name).directory;
    std::optional<state::State> state = access.root_state(name).read();
    if (!state) return 1;
    schema::ProviderRegistry& registry = providers.registry(join_path(working_directory(), directory), *state);
    if (json) {
      object[name] = json_format::state_json(registry, *state);
      continue;
    }
    context.print(context.style("[bold]") + "──── " + name + context.style("[reset]") + "\n");
    std::string text = state_text(registry, *state, context.terminal.color());
    context.print(text.empty() ? (state->lineage.empty() ? "Never created.\n\n" : "The state is empty.\n\n")
                               : text + "\n");
  }
  if (json) context.print(json_format::json_text(object, 2) + "\n");
  return 0;
}

}  // namespace terrace::cli
