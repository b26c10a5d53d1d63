// terrace down: destroys stacks. Before any change, it finds the objects that AWS would not delete, and asks.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <filesystem>

#include "apply/directory_view.h"
#include "cli/commands/commands.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/run_flags.h"
#include "cli/run/signals.h"
#include "cli/run/stacks/cluster_run.h"
#include "cluster/data_requests.h"
#include "cluster/edits/protections.h"
#include "cluster/run/folderless_states.h"
#include "cluster/run/local_files.h"
#include "cluster/secrets/backup_passwords.h"

namespace terrace::cli {

namespace {

class Down {
 public:
  Down(Context& context, RunFlags flags)
      : context_(context), flags_(std::move(flags)), signals_(context), access_(context) {}

  int run(const Arguments& names, Listing listing) {
    const int code = take_down(names, listing);
    if (code == 0 && !flags_.json) print_snapshots(snapshots_);
    if (code == 0 && keeps_backups_)
      access_.reporter.note(
          fmt::format("The backups stay in the bucket {}. To delete them, run \"terrace down -force {}\".",
                      access_.bucket("backups"), cluster::kBackupsStack));
    return code;
  }

 private:
  // "all" does not include a bucket with backups. A saved plan has shown its stacks.
  Result<bool> has_backups_to_keep(const ClusterRun& run, const Arguments& names) {
    const std::string stack = cluster::kBackupsStack;
    if (flags_.saved != nullptr || std::ranges::count(names, stack) > 0 ||
        std::ranges::count(run.selected(), stack) == 0 || !access_.was_created(stack))
      return false;
    return cluster::has_backups(access_);
  }

  int take_down(const Arguments& names, Listing listing) {
    ClusterRun shown(context_, access_, flags_);
    if (!choose_stacks(context_, access_, shown, flags_, names) || !shown.open_gate(running_command(), names)) return 1;
    const Result<bool> keeps_backups = has_backups_to_keep(shown, names);
    if (!shown.check(keeps_backups.ok() ? Status<>() : Failure{keeps_backups.error()})) return 1;
    keeps_backups_ = *keeps_backups;
    if (keeps_backups_) shown.leave_out(cluster::kBackupsStack);
    shown.plan("OperationTypeApply");
    int code = shown.show_plans(listing);
    const bool has_changes = shown.has_changes();
    if (code == 0 && shown.has_work(listing))
      code = shown.pass_gate([&] { return destroy(shown, names); }, [&] { return ask(shown); });
    if (code == 0 && !has_changes && !shown.check(delete_left_disks(shown))) code = 1;
    shown.close();
    return code;
  }

  // An interrupted run, or a destroy in a stack's folder, leaves disks after the stacks are gone.
  Status<> delete_left_disks(ClusterRun& shown) {
    const cluster::Losses losses =
        TRY(cluster::find_losses(access_, {.plans = {}, .destroyed_roles = shown.gate().change().destroyed_roles}));
    if (losses.disks.roles.empty()) return {};
    cluster::ClusterLock lock(access_.cluster(), access_.reporter);
    if (losses.deletes_data()) {
      TRY(cluster::require_consent(access_.values(), losses, flags_.consent, "plan"));
      access_.reporter.caution("The stacks are gone, but not their data.\n" + cluster::loss_list(losses));
      if (flags_.lock && shown.gate().lock() == nullptr) TRY(lock.acquire(running_command(), flags_.lock_timeout));
      TRY(flags_.consent.ask(lock, {"Destroy", "Do you really want to delete these disks and snapshots?",
                                    "There is no undo.", access_.values().name}));
      context_.has_changed = true;
      TRY(cluster::give_up_disks(access_.cluster(), access_.reporter, losses.given_up));
    }
    return cluster::delete_disk_remains(access_.cluster(), access_.reporter, losses.disks);
  }

  // Lists the protected objects and asks for approval.
  Status<> ask(ClusterRun& shown) {
    const cluster::GuardFindings& found = shown.gate().findings();
    snapshots_ = cluster::final_snapshots(shown.plans());
    if (!flags_.json && !found.protections.empty())
      context_.print("\nThese objects are protected from deletion:\n" + cluster::protection_lines(found.protections));
    if (!flags_.json) print_snapshots(snapshots_);
    if (!found.shared.empty())
      access_.reporter.caution("Others in the account use these objects. They stay in AWS, and in no state:\n" +
                               cluster::protection_lines(found.shared));
    TRY(shown.ask_for_approval());
    const cluster::Question question{
        "Destroy", "Do you want to destroy the protected objects and everything in them?",
        "This removes the databases' deletion protection and deletes all objects in the buckets, in all "
        "versions, and the applications' images and logs."};
    if (found.protections.empty() || flags_.force || access_.reporter.confirm(question).ok()) return {};
    return cluster::needs_force(access_.stacks(), shown.gate().change(), found.protections);
  }

  Status<> destroy(ClusterRun& shown, const Arguments& names) {
    cluster::Gate& gate = shown.gate();
    const cluster::DiskRemains& disks = gate.findings().losses.disks;
    if (!disks.empty()) TRY(cluster::mark_disk_remains(access_.cluster(), disks));
    std::vector<cluster::Protection> lifted = gate.findings().protections;
    std::ranges::copy(gate.findings().shared, std::back_inserter(lifted));
    if (!gate.findings().copies.empty()) TRY(cluster::remove_stored_copies(access_, gate.findings().copies));
    if (lifted.empty()) return shown.apply(signals_, gate);
    const std::set<std::string> approved = destroyed_by(shown);
    shown.close();
    context_.has_changed = true;
    TRY(cluster::remove_protections(access_, lifted, flags_.lock ? std::optional(flags_.lock_timeout) : std::nullopt));
    // Plan again, now that the protections are removed.
    ClusterRun again(context_, access_, flags_);
    TRY(cluster::shown_unless(again.find(names, true)));
    if (keeps_backups_) again.leave_out(cluster::kBackupsStack);
    again.plan("OperationTypeApply");
    Status<> done = require_approved(again, approved);
    if (done.ok()) done = again.apply(signals_, gate);
    again.close();
    return done;
  }

  Status<> require_approved(const ClusterRun& again, const std::set<std::string>& approved) const {
    if (again.refusal().has_errors()) return access_.reporter.check(again.refusal());
    if (again.plans().size() < again.selected().size()) {
      for (const std::string& name : again.selected()) context_.show(again.plan_errors(name));
      return cluster::shown_unless(false);
    }
    if (std::ranges::includes(approved, destroyed_by(again))) return {};
    return cluster::refuse("The plan has changed",
                           "More objects would be destroyed now than were shown. The protections are removed, but "
                           "nothing was destroyed. To see the new plan, run the same command again.");
  }

  static std::set<std::string> destroyed_by(const ClusterRun& run) {
    std::set<std::string> objects;
    for (const auto& [name, plan] : run.plans()) {
      for (const plan::ResourceChange& change : plan->changes) {
        if (change.action == plan::Action::kDelete) objects.insert(name + ": " + plan->address_of(change));
      }
    }
    return objects;
  }

  void print_snapshots(const std::vector<std::string>& snapshots) const {
    if (snapshots.empty()) return;
    context_.print("\nThe last snapshot of each database stays in AWS, which charges for it until you delete it:\n");
    for (const std::string& name : snapshots)
      context_.print(fmt::format("  aws rds delete-db-snapshot --region {} --db-snapshot-identifier {}\n",
                                 access_.values().region, name));
  }

  Context& context_;
  RunFlags flags_;
  Signals signals_;
  ClusterAccess access_;
  bool keeps_backups_ = false;
  std::vector<std::string> snapshots_;
};

// Runs `destroy` and returns its exit code. Each of `names` that is a state without a folder appears to it as a stack
// without resources. No configuration is written, so a cancelled run leaves nothing that a later `up` would act on.
int with_folderless_stacks(Context& context, const Arguments& names, const std::function<int(Context&)>& destroy) {
  const auto has_folder = [&](const std::string& name) { return selects_stacks(context, name); };
  if (std::ranges::all_of(names, has_folder)) return destroy(context);
  ClusterAccess access(context);
  if (!context.check(access.read())) return 1;
  Checked<std::vector<cluster::FolderlessState>> found = cluster::find_folderless_states(access);
  std::erase_if(found.value, [&](const auto& each) { return std::ranges::count(names, each.name) == 0; });
  if (found.value.empty()) {
    context.show(found.diagnostics);
    return destroy(context);
  }
  std::vector<std::string> created;
  for (const cluster::FolderlessState& each : found.value) {
    const std::string folder = "stacks/" + each.name;
    if (context.files.exists(folder)) continue;
    if (const Status<FileError> made = context.files.make_directories(folder); !made)
      return context.fail_action("Creating " + folder, made.error().message);
    created.push_back(folder);
  }
  apply::DirectoryView files(context.files, "", cluster::empty_stacks(access, found.value));
  Context with_stacks{context.terminal, context.environment, context.clock,   files,
                      context.random,   context.loop,        context.network, context.log};
  with_stacks.activity = context.activity;
  with_stacks.shown_once = context.shown_once;
  with_stacks.is_for_programs = context.is_for_programs;
  with_stacks.timeout = context.timeout;
  const int code = destroy(with_stacks);
  // The run records its backend there. The folder stays if it also holds something else, such as errored.tfstate.
  for (const std::string& folder : created) {
    std::error_code ignored;
    std::filesystem::remove_all(folder + "/.terraform", ignored);
    (void)context.files.remove(folder);
  }
  return code;
}

}  // namespace

int take_down_stacks(Context& context, const RunFlags& flags, const Arguments& names, Listing listing) {
  return with_folderless_stacks(context, names, [&](Context& own) { return Down(own, flags).run(names, listing); });
}

int down_command(Context& context, const Arguments& arguments) {
  RunFlags run;
  Flags flags("down [options] [STACK...|all]",
              "Destroys stacks and the stacks that depend on them. Lists everything that will be destroyed and asks "
              "for confirmation. Kept data disks and their snapshots go with their role. "
              "A bucket with backups stays, unless you name the stack backups.");
  run.add_to(flags, false, true);
  flags.boolean("force", &run.force,
                "Also destroy protected databases, buckets that are not empty, and applications' images and logs.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  run.set_destroy_command();
  if (!is_cluster_directory(context.files)) return context.fail(cluster::not_a_cluster());
  return take_down_stacks(context, run, rest, Listing::kCompact);
}

}  // namespace terrace::cli
