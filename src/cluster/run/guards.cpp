#include "cluster/run/guards.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "cluster/edits/backup_changes.h"
#include "cluster/edits/listing_changes.h"
#include "cluster/edits/name_changes.h"
#include "cluster/edits/refusals.h"
#include "cluster/health/agent_version.h"
#include "cluster/may_change.h"
#include "cluster/node_config/check.h"
#include "cluster/run/edit_checks.h"
#include "cluster/run/folderless_states.h"
#include "cluster/run/local_files.h"
#include "cluster/run/state_checks.h"
#include "cluster/states/erased_states.h"
#include "cluster/states/moved_states.h"

namespace terrace::cluster {

namespace {

using GuardResult = Result<Diagnostics>;

GuardResult without_warnings(const Status<>& checked) {
  TRY(checked);
  return Diagnostics();
}

GuardResult guard_folderless_states(const GuardReview& review) {
  return name_folderless_states(review.directory,
                                review.change.destroys() ? review.change.stacks : std::vector<std::string>());
}

// An edit across stacks may still add objects. The guard of duplicates decides that on its plans.
GuardResult guard_moved_states(const GuardReview& review) {
  if (review.change.destroys() || review.change.intent.is_in_folder)
    return without_warnings(require_current_states(review.directory));
  if (const std::optional<MovedStates> moved = find_moved_states(review.directory, MoveSearch::kDefaultBucket))
    warn_of(review.directory.reporter, *moved);
  return Diagnostics();
}

GuardResult guard_erased_states(const GuardReview& review) {
  return without_warnings(require_no_erased_states(review.directory, review.change.stacks));
}

GuardResult guard_unshared_states(const GuardReview& review) {
  const bool creates = review.change.applies && !review.change.destroys();
  return check_states_are_shared(review.directory, review.change.stacks,
                                 creates ? Severity::kError : Severity::kWarning);
}

GuardResult guard_session_lock(const GuardReview& review) {
  return without_warnings(review.change.applies ? review.directory.check_session_lock() : Status<>());
}

// A plan in a stack's folder has its own values.
GuardResult guard_identity(const GuardReview& review) {
  Values values = review.directory.values();
  for (const auto& [stack, plan] : review.plans) {
    for (const auto& [name, variable] : plan->variables) values.all[name] = variable.value;
  }
  values.name = values.text("cluster_name");
  values.region = values.text("region");
  values.profile = values.text("profile");
  return check_identity(review.directory, values);
}

GuardResult guard_objects_in_use(const GuardReview& review) {
  Checked<StackOrders> orders = TRY(order_edits(review.directory, review.plans, review.change.stacks));
  if (review.change.intent.is_in_folder && !orders.diagnostics.has_errors())
    orders.diagnostics.append(refuse_order(orders.value, review.change.stacks.front()));
  review.findings.orders = std::move(orders.value);
  return std::move(orders.diagnostics);
}

GuardResult guard_deleted_zones(const GuardReview& review) {
  // A failed plan would leave its records out.
  if (review.plans.size() < review.change.stacks.size()) return Diagnostics();
  return review_deleted_zones(review.directory, review.plans);
}

GuardResult guard_listing(const GuardReview& review) {
  const std::string& app = review.change.intent.listed_app;
  return without_warnings(app.empty() ? Status<>() : refuse_more_than_listing(review.plans, app));
}

GuardResult guard_protected_objects(const GuardReview& review) {
  Directory& directory = review.directory;
  const Intent& intent = review.change.intent;
  if (!review.change.destroys() || intent.is_in_folder)
    return without_warnings(refuse_protected(TRY(find_protections(directory, review.plans))));
  TRY(directory.connect());
  GuardFindings& findings = review.findings;
  findings.copies = stored_copies(directory, review.plans);
  std::vector<Protection> found = TRY(find_protections(directory, review.plans, findings.copies));
  std::vector<Protection> refused;
  for (Protection& each : found) {
    using enum Protection::Kind;
    const bool is_shared = each.kind == kShared;
    if (each.kind == kFlag || each.kind == kInUse || (is_shared && intent.is_saved))
      refused.push_back(std::move(each));
    else
      (is_shared ? findings.shared : findings.protections).push_back(std::move(each));
  }
  TRY(refuse_protected(refused));
  if (!directory.values().flag("buckets_force_destroy"))
    std::ranges::move(application_records(review.plans), std::back_inserter(findings.protections));
  if (!findings.protections.empty() && !intent.force && intent.consent.auto_approve)
    return needs_force(directory.stacks(), review.change, findings.protections);
  return Diagnostics();
}

GuardResult guard_lost_data(const GuardReview& review) {
  const Losses& losses = review.findings.losses = TRY(find_losses(review.directory, review.change.effects()));
  TRY(require_consent_to_plans(review.directory, losses, review.change.intent.consent));
  return loss_warnings(losses, review.change.destroys());
}

GuardResult guard_unlisted_volumes(const GuardReview& review) {
  const Losses& losses = review.findings.losses;
  if (losses.exposed.empty()) return Diagnostics();
  return without_warnings(check_termination(review.directory.cluster(), losses, losses.exposed));
}

}  // namespace

std::span<const Guard> guards() {
  using enum Guard::Scope;
  using enum Guard::Mode;
  using enum Guard::Moment;
  using enum Guard::Repeat;
  using R = const GuardReview&;
  static constexpr Guard kGuards[] = {
      {"states without a folder", kEveryStack, kAnyMode, kStart, kOnce, guard_folderless_states},
      {"moved states", kEveryStack, kAnyMode, kStart, kOnce, guard_moved_states},
      {"erased states", kEveryStack, kDestroy, kStart, kOnce, guard_erased_states},
      {"unshared states", kEveryStack, kAnyMode, kStart, kOnce, guard_unshared_states},
      {"session lock", kEveryStack, kAnyMode, kStart, kAgain, guard_session_lock},
      {"identity", kEveryStack, kAnyMode, kValues, kOnce, guard_identity},
      {"old agents", kEveryStack, kEdit, kPlan, kOnce, [](R r) { return check_agent_upload(r.directory, r.plans); }},
      {"fixed networks", kEveryStack, kEdit, kPlan, kOnce, [](R r) -> GuardResult { return check_networks(r.plans); }},
      {"renamed database", kPlatform, kEdit, kPlan, kOnce,
       [](R r) -> GuardResult { return refuse_renamed_database(r.plans); }},
      {"backup region", kPlatform, kEdit, kPlan, kOnce,
       [](R r) -> GuardResult { return refuse_backup_region(r.directory, r.plans); }},
      {"database storage", kEveryStack, kEdit, kPlan, kOnce,
       [](R r) -> GuardResult { return refuse_storage_change(r.directory.stacks(), r.plans); }},
      {"node configuration", kEveryStack, kEdit, kPlan, kOnce,
       [](R r) -> GuardResult { return node_config::check_plans(r.directory.files, r.directory.stacks(), r.plans); }},
      {"etcd image", kPlatform, kEdit, kPlan, kOnce, [](R r) { return check_etcd_image(r.directory, r.plans); }},
      {"new names", kPlatform, kEdit, kPlan, kAgain,
       [](R r) { return review_new_names(r.directory, r.plans, r.change.plans); }},
      {"objects in use", kEveryStack, kEdit, kPlan, kOnce, guard_objects_in_use},
      {"zones with records", kEveryStack, kAnyMode, kPlan, kAgain, guard_deleted_zones},
      {"deleted zones", kEveryStack, kAnyMode, kPlan, kOnce,
       [](R r) -> GuardResult { return deleted_zone_warnings(r.plans); }},
      {"deleted records", kPlatform, kAnyMode, kPlan, kOnce,
       [](R r) -> GuardResult { return deleted_record_warnings(r.plans); }},
      {"ended backups", kPlatform, kEdit, kPlan, kOnce, [](R r) -> GuardResult { return backup_warnings(r.plans); }},
      {"more than a listing", kEveryStack, kEdit, kApproval, kOnce, guard_listing},
      {"duplicates", kEveryStack, kEdit, kApproval, kOnce,
       [](R r) { return check_for_duplicates(r.directory, r.plans); }},
      {"protected objects", kEveryStack, kAnyMode, kApproval, kOnce, guard_protected_objects},
      {"lost data", kEveryStack, kAnyMode, kApproval, kOnce, guard_lost_data},
      {"unlisted volumes", kEveryStack, kAnyMode, kLocked, kOnce, guard_unlisted_volumes},
  };
  return kGuards;
}

Failure<Error> needs_force(const stacks::StackGraph& stacks, const StacksChange& change,
                           const std::vector<Protection>& protections) {
  // A protected object keeps its stack, and all stacks that this stack depends on.
  std::vector<std::string> holders;
  holders.reserve(protections.size());
  for (const Protection& each : protections) holders.push_back(each.stack);
  const std::vector<std::string> staying = stacks.select(holders, false, false).value;
  std::vector<std::string> free = change.stacks;
  std::erase_if(free, [&](const std::string& name) { return std::ranges::count(staying, name) > 0; });
  return refuse(
      "Some objects are protected from deletion",
      fmt::format("{}\nNothing was changed. To destroy them and everything in them, run: terrace down -force {}{}",
                  protection_lines(protections), change.names.empty() ? "all" : joined(change.names, " "),
                  free.empty() ? "" : "\nTo keep them, run: terrace down " + joined(free, " ")));
}

}  // namespace terrace::cluster
