#include "node/apps/disks/disk_keeper.h"

#include <algorithm>

#include <fmt/format.h>

#include "node/apps/volumes/disk_places.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr int kMaxDiskRounds = 4;
constexpr int64_t kWantedSeconds = 60;

}  // namespace

std::set<Place> DiskKeeper::wanted() const {
  std::set<Place> places;
  const int64_t now = parts_.swarm().now;
  for (const auto& [place, time] : wanted_) {
    if (now - time < kWantedSeconds) places.insert(place);
  }
  return places;
}

Task<Status<>> DiskKeeper::keep_for(VolumeLedger next) {
  if (!parts_.policy.keep_before_start) co_return Status<>();
  const std::set<Place> known = places_with_copies(parts_.swarm(), parts_.ledger());
  for (const Place& place : places_with_copies(parts_.swarm(), next)) {
    if (!known.contains(place)) wanted_[place] = parts_.swarm().now;  // so that it takes no other disk meanwhile
  }
  const auto unprotected = [&] { return unprotected_places(parts_.swarm(), book(), parts_.ledger(), next); };
  if (unprotected().empty()) co_return Status<>();
  const Status<> kept = co_await take_steps_alone();
  const std::set<Place> places = unprotected();
  if (places.empty()) co_return Status<>();
  co_return fail_with(Error::kConflict,
                      fmt::format("EC2 does not show yet that the disk of {} outlives it{}", places.begin()->name,
                                  kept.ok() ? "" : ": " + kept.error().message));
}

// Only a pass may give orders. So they also follow a book that a deploy has changed.
Task<Status<>> DiskKeeper::reconcile() {
  Status<> done = co_await take_steps_alone();
  if (!stored_.is_loaded()) co_return done;
  const Status<> ordered = co_await parts_.nodes.order(book().orders);
  co_return done.ok() ? ordered : done;
}

Task<Status<>> DiskKeeper::take_steps_alone() {
  if (std::exchange(is_planning_, true)) co_return Status<>();
  const Status<> done = co_await catch_exceptions(take_steps());
  is_planning_ = false;
  co_return done;
}

Task<Status<>> DiskKeeper::read_requests() {
  if (std::exchange(has_requests_, true)) co_return Status<>();
  const Result<Stored<DiskRequests>> read = co_await kDiskRequests.read(parts_.store);
  if (read.ok()) requests_ = read->value.value_or(DiskRequests());
  if (read.ok()) co_return Status<>();
  has_requests_ = read.error().code == Error::kDamaged;
  co_return Failure{read.error()};
}

Task<Status<>> DiskKeeper::take_steps() {
  CO_TRY(co_await stored_.load());
  const Status<> read = co_await read_requests();
  for (int round = 0; round < kMaxDiskRounds; ++round) {
    const int64_t now = parts_.swarm().now;
    DiskQuestions questions = questions_of(parts_.swarm(), parts_.ledger(), book(), wanted(), requests_);
    if (!questions.pause || (round == 0 && planned_ && std::abs(now - *planned_) < *questions.pause)) break;
    planned_ = now;
    const Result<bool> has_changed = co_await take_round(std::move(questions));
    if (!has_changed.ok()) co_return Failure{has_changed.error()};
    if (!*has_changed) break;
  }
  co_return read;
}

// Returns whether the book has changed.
Task<Result<bool>> DiskKeeper::take_round(DiskQuestions questions) {
  const Duration max_age = questions.pause == 0 ? kBusyListingAge : kIdleListingAge;
  const ClusterGroups::Listed groups = co_await parts_.groups.list(max_age);
  if (!groups.ok()) co_return Failure{groups.error()};
  const std::set<std::string> terminated = co_await parts_.groups.terminated(questions.silent);
  std::erase_if(questions.nodes, [&](const std::string& each) { return terminated.contains(each); });
  const DiskAnswers answers = co_await parts_.nodes.ask(questions.nodes);
  const Result<DiskFacts> facts = co_await parts_.cloud.describe(questions.volumes, questions.instances);
  const VolumeView swarm = parts_.swarm();
  const std::set<Place> places = wanted();
  if (!facts.ok() && facts.error().code == Error::kDenied) {
    std::set<Place> asked;
    for (const std::string& instance : questions.instances) asked.emplace(instance);
    DiskBook next = book();
    note_denial(next, asked, facts.error());
    CO_TRY(co_await store(std::move(next)));
  }
  if (!facts.ok()) co_return Failure{facts.error()};
  // A place that a deploy has asked for meanwhile must not seem to have no disk.
  if (!std::ranges::includes(questions.instances, questions_of(swarm, parts_.ledger(), book(), places, {}).instances))
    co_return true;
  const DiskView view{swarm,   parts_.ledger(), parts_.jobs(), **groups,          terminated,   *facts,
                      answers, places,          requests_,     parts_.settings(), parts_.policy};
  DiskPlan plan = plan_disks(view, book());
  shortage_ = plan.shortage;
  const bool has_changed = plan.book != book();
  CO_TRY(co_await store(plan.book));
  for (const DiskCall& call : plan.calls) {
    const Result<std::string> result = co_await parts_.cloud.call(call);
    note_result(plan.book, call, result, swarm.now);
  }
  CO_TRY(co_await store(std::move(plan.book)));
  co_return has_changed;
}

Task<Status<>> DiskKeeper::store(DiskBook next) {
  if (next == book() && stored_.is_loaded()) co_return Status<>();
  for (const DiskEvent& event : next.events) {
    if (std::ranges::count(book().events, event) == 0)
      parts_.log.write(event.kind == "failed" ? LogLevel::kWarn : LogLevel::kInfo, event.text);
  }
  co_return co_await stored_.update(std::move(next));
}

}  // namespace terrace::node
