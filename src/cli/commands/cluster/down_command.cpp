// terrace down: destroys stacks. Before any change, it finds the objects that AWS would not delete, and asks.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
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
#include "cluster/run/state_checks.h"
#include "cluster/secrets/backup_passwords.h"

namespace terrace::cli {

namespace {

class Down {
 public:
  Down(Context& context, RunFlags flags, bool force)
      : context_(context), flags_(std::move(flags)), force_(force), signals_(context), access_(context) {}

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
  Result<bool> has_backups_to_keep(const ClusterRun& run) {
    const std::string stack = cluster::kBackupsStack;
    if (flags_.saved != nullptr || std::ranges::count(names_, stack) > 0 ||
        std::ranges::count(run.selected(), stack) == 0 || !access_.was_created(stack))
      return false;
    return cluster::has_backups(access_);
  }

  int take_down(const Arguments& names, Listing listing) {
    names_ = names.empty() ? Arguments{"all"} : names;
    std::vector<cluster::Protection> protections;
    std::set<std::string> approved;
    {
      ClusterRun shown(context_, access_, flags_);
      if (!choose_stacks(context_, access_, shown, flags_, names) || !context_.check(access_.check_session_lock()))
        return 1;
      const Result<bool> keeps_backups = has_backups_to_keep(shown);
      if (!shown.check(keeps_backups.ok() ? Status<>() : Failure{keeps_backups.error()})) return 1;
      keeps_backups_ = *keeps_backups;
      if (keeps_backups_) shown.leave_out(cluster::kBackupsStack);
      if (!flags_.json) context_.show(cluster::check_states_are_shared(access_, shown.selected(), Severity::kWarning));
      if (!shown.lock_before_plan(lock_, running_command())) return 1;
      shown.plan("OperationTypeApply");
      int code = shown.show_plans(listing);
      const bool has_changes = code == 0 && shown.has_changes();
      if (has_changes && (!shown.lock_cluster(lock_, running_command()) || !approve_all(shown, protections))) code = 1;
      const bool applies = has_changes || (listing == Listing::kFull && !shown.selected().empty());
      if (code == 0 && protections.empty() && applies) code = shown.apply(signals_, lock_);
      approved = destroyed_by(shown);
      shown.close();
      if (code != 0 || protections.empty()) return code;
    }
    const auto lock_timeout = flags_.lock ? std::optional(flags_.lock_timeout) : std::nullopt;
    if (!context_.check(cluster::remove_protections(access_, protections, lock_timeout))) return 1;
    // Plan again, now that the protections are removed.
    ClusterRun again(context_, access_, flags_);
    if (!again.find(names, true)) return 1;
    if (keeps_backups_) again.leave_out(cluster::kBackupsStack);
    again.inherit_approval();
    again.plan("OperationTypeApply");
    const std::set<std::string> now = destroyed_by(again);
    int code = 1;
    if (again.plans().size() < again.selected().size())
      for (const std::string& name : again.selected()) context_.show(again.plan_errors(name));
    else if (std::includes(approved.begin(), approved.end(), now.begin(), now.end()))
      code = again.apply(signals_, lock_);
    else
      context_.fail("The plan has changed",
                    "More objects would be destroyed now than were shown. Nothing was destroyed. To see the new plan, "
                    "run the same command again.");
    again.close();
    return code;
  }

  // Lists the protected objects and asks for approval. Returns false unless the user approves.
  bool approve_all(ClusterRun& shown, std::vector<cluster::Protection>& protections) {
    if (!context_.check(access_.connect())) return false;
    const cluster::Plans plans = shown.plans();
    const std::set<std::string> copies = cluster::stored_copies(access_, plans);
    Result<std::vector<cluster::Protection>> found = cluster::find_protections(access_, plans, copies);
    if (!found) return shown.check(Failure{found.error()});
    std::vector<cluster::Protection> shared, refused;
    for (cluster::Protection& each : *found) {
      using enum cluster::Protection::Kind;
      const bool is_shared = each.kind == kShared;
      // A saved plan allows no other plan, and so no object less.
      if (each.kind == kFlag || each.kind == kInUse || (is_shared && flags_.saved != nullptr))
        refused.push_back(std::move(each));
      else if (is_shared)
        shared.push_back(std::move(each));
      else
        protections.push_back(std::move(each));
    }
    if (!shown.check(cluster::refuse_protected(refused))) return false;
    if (!access_.values().flag("buckets_force_destroy"))
      std::ranges::move(cluster::application_records(plans), std::back_inserter(protections));
    if (!protections.empty() && !force_ && flags_.consent.auto_approve) return reject(shown, protections);
    snapshots_ = cluster::final_snapshots(plans);
    if (!flags_.json && !protections.empty())
      context_.print("\nThese objects are protected from deletion:\n" + cluster::protection_lines(protections));
    if (!flags_.json) print_snapshots(snapshots_);
    if (!shared.empty())
      access_.reporter.caution("Others in the account use these objects. They stay in AWS, and in no state:\n" +
                               cluster::protection_lines(shared));
    if (!shown.approved()) return false;
    const cluster::Question question{
        "Destroy", "Do you want to destroy the protected objects and everything in them?",
        "This removes the databases' deletion protection and deletes all objects in the buckets, in all "
        "versions, and the applications' images and logs."};
    if (!protections.empty() && !force_ && !access_.reporter.confirm(question).ok()) return reject(shown, protections);
    std::ranges::move(shared, std::back_inserter(protections));
    return shown.may_still_apply(lock_) && context_.check(cluster::remove_stored_copies(access_, copies));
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

  // Prints the error about protected objects and returns false.
  bool reject(const ClusterRun& shown, const std::vector<cluster::Protection>& protections) const {
    // A protected object keeps its stack, and all stacks that this stack depends on.
    std::set<std::string> stays;
    for (const cluster::Protection& each : protections) keep(each.stack, stays);
    std::vector<std::string> free;
    for (const std::string& name : shown.selected()) {
      if (!stays.contains(name)) free.push_back(name);
    }
    context_.fail(
        "Some objects are protected from deletion",
        fmt::format("{}\nNothing was changed. To destroy them and everything in them, run: terrace down -force {}{}",
                    cluster::protection_lines(protections), fmt::join(names_, " "),
                    free.empty() ? "" : fmt::format("\nTo keep them, run: terrace down {}", fmt::join(free, " "))));
    return false;
  }

  void keep(const std::string& stack, std::set<std::string>& stays) const {
    if (!stays.insert(stack).second) return;
    for (const std::string& needed : access_.stacks().at(stack).needs) keep(needed, stays);
  }

  Context& context_;
  RunFlags flags_;
  bool force_;
  Signals signals_;
  ClusterAccess access_;
  std::optional<cluster::ClusterLock> lock_;
  bool keeps_backups_ = false;
  Arguments names_;  // as given on the command line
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

int take_down_stacks(Context& context, RunFlags flags, const Arguments& names, Listing listing, bool force) {
  return with_folderless_stacks(context, names,
                                [&](Context& own) { return Down(own, flags, force).run(names, listing); });
}

int down_command(Context& context, const Arguments& arguments) {
  bool force = false;
  RunFlags run;
  Flags flags("down [options] [STACK...|all]",
              "Destroys stacks and the stacks that depend on them. Lists everything that will be destroyed and asks "
              "for confirmation. A bucket with backups stays, unless you name the stack backups.");
  run.add_to(flags, false, true);
  flags.boolean("force", &force,
                "Also destroy protected databases, buckets that are not empty, and applications' images and logs.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  run.set_destroy_command();
  if (!is_cluster_directory(context.files)) return context.fail(cluster::not_a_cluster());
  return take_down_stacks(context, std::move(run), rest, Listing::kCompact, force);
}

}  // namespace terrace::cli
