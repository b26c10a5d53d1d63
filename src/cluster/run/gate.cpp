#include "cluster/run/gate.h"

#include <algorithm>
#include <cassert>

#include "cluster/directory/wanted_stacks.h"
#include "cluster/run/state_checks.h"

namespace terrace::cluster {

namespace {

bool guards_mode(const Guard& guard, plan::Mode mode) {
  if (guard.mode == Guard::Mode::kAnyMode) return true;
  return mode == (guard.mode == Guard::Mode::kEdit ? plan::Mode::kNormal : plan::Mode::kDestroy);
}

}  // namespace

Status<> Gate::walk(const std::function<bool(const Guard&)>& is_due, const Show& show) {
  for (const Guard& guard : guards()) {
    if (!is_due(guard) || !guards_mode(guard, change_.intent.mode)) continue;
    const Plans plans = guard.scope == Guard::Scope::kPlatform ? platform_plans(change_.plans) : change_.plans;
    const Diagnostics found = TRY(guard.check({directory_, change_, plans, findings_}));
    if (!found.empty()) show(found);
    TRY(shown_unless(!found.has_errors()));
  }
  return {};
}

Status<> Gate::walk(Guard::Moment moment, const Show& show) {
  return walk([moment](const Guard& guard) { return guard.moment == moment; }, show);
}

Diagnostics Gate::collect(Guard::Moment moment) {
  Diagnostics all;
  const Status<> walked = walk(moment, [&](const Diagnostics& found) { all.append(found); });
  if (walked.ok() || all.has_errors()) return all;
  if (walked.error().code == Error::kShown)
    all.error("The plan cannot be checked", "AWS could not be read. Nothing was changed.");
  else
    all.error(walked.error().message, walked.error().detail);
  return all;
}

Status<> Gate::preview(std::vector<std::string> stacks, const Show& show) {
  change_.stacks = std::move(stacks);
  // The later list lacks the stacks that are destroyed already. Their disks may be left.
  if (change_.destroys() && !change_.intent.is_in_folder && !change_.intent.is_targeted) {
    for (const char* role : {"worker", "admiral"}) {
      if (std::ranges::count(change_.stacks, role) > 0) change_.destroyed_roles.insert(role);
    }
  }
  return walk(Guard::Moment::kStart, show);
}

Status<> Gate::open(std::string command, std::vector<std::string> names, std::vector<std::string> stacks,
                    const Show& show) {
  command_ = std::move(command);
  change_.applies = true;
  change_.names = std::move(names);
  TRY(preview(std::move(stacks), show));
  // A run that waits for the lock must not hold the states' locks: the other run may need them.
  return change_.intent.lock_timeout == Duration{0} ? Status<>() : take_lock();
}

Diagnostics Gate::review_values() {
  return collect(Guard::Moment::kValues);
}

Diagnostics Gate::review(std::vector<std::string> stacks, Plans plans) {
  change_.stacks = std::move(stacks);
  change_.plans = std::move(plans);
  Diagnostics found = change_.intent.is_in_folder ? review_values() : Diagnostics();
  if (!found.has_errors()) found.append(collect(Guard::Moment::kPlan));
  return found;
}

void Gate::add_rolled(const std::vector<Node>& nodes) {
  change_.rolled.insert(change_.rolled.end(), nodes.begin(), nodes.end());
}

Status<> Gate::take_lock() {
  const Intent& intent = change_.intent;
  if (lock_ || !intent.takes_lock || !directory_.was_created("s3")) return {};
  TRY(directory_.connect());
  return lock_.emplace(directory_.cluster(), directory_.reporter).acquire(command_, intent.lock_timeout);
}

// The warnings were shown before the question.
Status<> Gate::check_again(const Show& show) {
  if (lock_) TRY(lock_->renew_now());
  return walk([](const Guard& guard) { return guard.repeat == Guard::Repeat::kAgain; },
              [&](const Diagnostics& found) {
                if (found.has_errors()) show(found);
              });
}

Status<> Gate::pass(const Show& show, const Step& ask, const Step& act) {
  assert(change_.applies);
  const bool has_changes =
      std::ranges::any_of(change_.plans, [](const auto& each) { return plan::has_changes(*each.second); });
  if (has_changes) TRY(walk(Guard::Moment::kApproval, show));
  // Without changes, an apply still saves what the refresh has found.
  if (has_changes || has_shared_states(directory_.stacks())) TRY(take_lock());
  if (has_changes) TRY(ask());
  if (has_changes && !change_.intent.consent.auto_approve)
    TRY(check_again(show));
  else if (lock_)
    TRY(lock_->renew());
  TRY(walk(Guard::Moment::kLocked, show));
  return act();
}

}  // namespace terrace::cluster
