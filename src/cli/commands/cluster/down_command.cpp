// terrace down: destroys stacks. Before any change, it finds the objects that AWS would not delete, and asks.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/commands/commands.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster/local_files.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/run_flags.h"
#include "cli/run/signals.h"
#include "cli/run/stacks/cluster_run.h"
#include "cli/run/stacks/folderless_states.h"
#include "cluster/edits/protections.h"
#include "state/session.h"

namespace terrace::cli {

namespace {

class Down {
 public:
  Down(Context& context, RunFlags flags, bool force)
      : context_(context), flags_(std::move(flags)), force_(force), signals_(context), access_(context) {}

  int run(const Arguments& names, Listing listing) {
    const int code = take_down(names, listing);
    if (code == 0 && !flags_.json) print_snapshots(snapshots_);
    return code;
  }

 private:
  int take_down(const Arguments& names, Listing listing) {
    names_ = names.empty() ? Arguments{"all"} : names;
    std::vector<cluster::Protection> protections;
    std::set<std::string> approved;
    {
      ClusterRun shown(context_, access_, flags_);
      if (!choose_stacks(context_, access_, shown, flags_, names) || !access_.check_session_lock()) return 1;
      shown.plan("OperationTypeApply");
      int code = shown.show_plans(listing);
      const bool has_changes = code == 0 && shown.has_changes();
      if (has_changes && !approve_all(shown, protections)) code = 1;
      const bool applies = has_changes || (listing == Listing::kFull && !shown.selected().empty());
      if (code == 0 && protections.empty() && applies) code = shown.apply(signals_);
      approved = destroyed_by(shown);
      shown.close();
      if (code != 0 || protections.empty()) return code;
    }
    if (!remove_protections(protections)) return 1;
    // Plan again, now that the protections are removed.
    ClusterRun again(context_, access_, flags_);
    if (!again.find(names, true)) return 1;
    again.plan("OperationTypeApply");
    const std::set<std::string> now = destroyed_by(again);
    int code = 1;
    if (plans_of(again).size() < again.selected().size())
      for (const std::string& name : again.selected()) context_.show(again.plan_errors(name));
    else if (std::includes(approved.begin(), approved.end(), now.begin(), now.end()))
      code = again.apply(signals_);
    else
      context_.fail("The plan has changed",
                    "More objects would be destroyed now than were shown. Nothing was destroyed. To see the new plan, "
                    "run the same command again.");
    again.close();
    return code;
  }

  // Lists the protected objects and asks for approval. Returns false unless the user approves.
  bool approve_all(ClusterRun& shown, std::vector<cluster::Protection>& protections) {
    if (!access_.connect()) return false;
    const cluster::Destructions plans = plans_of(shown);
    const std::set<std::string> copies = stored_copies(context_, access_, plans);
    std::optional<std::vector<cluster::Protection>> found =
        run_until_signal(context_, cluster::find_protections(access_.aws(), plans, copies));
    if (!found) return false;
    protections = std::move(*found);
    if (!access_.values().flag("buckets_force_destroy"))
      std::ranges::move(cluster::application_records(plans), std::back_inserter(protections));
    if (!protections.empty() && !force_ && flags_.auto_approve) return reject(shown, protections);
    snapshots_ = cluster::final_snapshots(plans);
    if (!flags_.json && !protections.empty())
      context_.print("\nThese objects are protected from deletion:\n" + lines_of(protections));
    if (!flags_.json) print_snapshots(snapshots_);
    if (!shown.approved()) return false;
    const bool is_approved =
        protections.empty() || force_ ||
        approve(context_, "Do you want to destroy the protected objects and everything in them?",
                "  This removes the databases' deletion protection and deletes all objects in the buckets, in all "
                "versions, and the applications' images and logs.\n  Only 'yes' will be accepted. Any other answer "
                "cancels the command, and nothing is "
                "changed.") ||
        reject(shown, protections);
    return is_approved && remove_stored_copies(context_, access_, copies);
  }

  static cluster::Destructions plans_of(const ClusterRun& run) {
    cluster::Destructions plans;
    for (const std::string& name : run.selected()) {
      if (const plan::Plan* plan = run.plan_of(name)) plans.emplace(name, plan);
    }
    return plans;
  }

  static std::set<std::string> destroyed_by(const ClusterRun& run) {
    std::set<std::string> objects;
    for (const auto& [name, plan] : plans_of(run)) {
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

  static std::string lines_of(const std::vector<cluster::Protection>& protections) {
    std::string lines;
    for (const cluster::Protection& each : protections)
      lines += fmt::format("  {}: {} {}\n", each.stack, each.id, each.why);
    return lines;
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
                    lines_of(protections), fmt::join(names_, " "),
                    free.empty() ? "" : fmt::format("\nTo keep them, run: terrace down {}", fmt::join(free, " "))));
    return false;
  }

  void keep(const std::string& stack, std::set<std::string>& stays) const {
    if (!stays.insert(stack).second) return;
    for (const std::string& needed : access_.stacks().at(stack).needs) keep(needed, stays);
  }

  // Removes the protections: of databases in AWS, of buckets in the states. Safe to repeat. Prints the error and
  // returns false on failure.
  bool remove_protections(const std::vector<cluster::Protection>& protections) {
    const Status<aws::ApiError> lifted = context_.loop.run(cluster::unprotect_databases(access_.aws(), protections));
    if (!lifted) {
      access_.fail("Removing the deletion protection of a database", lifted.error());
      return false;
    }
    std::set<std::string> stacks;
    for (const cluster::Protection& each : protections) {
      if (each.kind == cluster::Protection::Kind::kBucket) stacks.insert(each.stack);
    }
    for (const std::string& stack : stacks) {
      RootState root = access_.root_state(stack);
      if (!root.open()) return false;
      state::StateSession session(root.store(), context_.files, context_.loop, context_.random);
      Diagnostics diagnostics = context_.loop.run(mark_buckets(session, protections));
      diagnostics.append(context_.loop.run(session.unlock()));
      context_.show(diagnostics);
      if (diagnostics.has_errors()) return false;
    }
    return true;
  }

  Task<Diagnostics> mark_buckets(state::StateSession& session, const std::vector<cluster::Protection>& protections) {
    Diagnostics diagnostics;
    if (flags_.lock) {
      std::string operation = "OperationTypeApply";
      diagnostics = co_await session.lock(std::move(operation), flags_.lock_timeout);
    }
    if (diagnostics.has_errors()) co_return diagnostics;
    Diagnostics opened = co_await session.open();
    diagnostics.append(std::move(opened));
    if (diagnostics.has_errors() || !cluster::set_force_destroy(session.edit(), protections)) co_return diagnostics;
    Diagnostics saved = co_await session.save();
    diagnostics.append(std::move(saved));
    co_return diagnostics;
  }

  Context& context_;
  RunFlags flags_;
  bool force_;
  Signals signals_;
  ClusterAccess access_;
  Arguments names_;  // as given on the command line
  std::vector<std::string> snapshots_;
};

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
              "for confirmation.");
  run.add_to(flags, false, true);
  flags.boolean("force", &force,
                "Also destroy protected databases, buckets that are not empty, and applications' images and logs.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  run.destroy = true;
  if (!is_cluster_directory(context)) return not_a_cluster(context);
  return take_down_stacks(context, std::move(run), rest, Listing::kCompact, force);
}

}  // namespace terrace::cli
