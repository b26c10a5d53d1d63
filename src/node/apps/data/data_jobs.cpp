#include "node/apps/data/data_jobs.h"

#include <algorithm>
#include <cctype>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "app/volumes/copies.h"
#include "base/try.h"
#include "compose/files.h"
#include "node/apps/data/backup_schedule.h"
#include "node/apps/data/job_kind.h"
#include "node/apps/data/step_rules.h"
#include "records/pending.h"

namespace terrace::node {

namespace {

using Kind = DataStep::Kind;

constexpr int64_t kRequestLifeSeconds = 3600;                      // until a leader has accepted it
constexpr int64_t kJobKeptSeconds = 2 * kRequestLifeSeconds;       // so that no request is taken twice
constexpr int64_t kRestoreKeptSeconds = 24 * kRequestLifeSeconds;  // so that its repetition is recognized
constexpr int64_t kNodeWaitSeconds = 300;                          // enough for a reboot, or for a new instance
constexpr int64_t kShortNodeWaitSeconds = 90;                      // for a node to report to a new leader
constexpr int64_t kRepeatDelaySeconds = 15;
constexpr uint64_t kMaxAttempts = 3;
constexpr int64_t kDataRunTimeoutSeconds = 12 * kRequestLifeSeconds;
constexpr int64_t kHandoverTimeoutSeconds = 1800;  // of a copy for which the services of a move are stopped
constexpr int64_t kCleanupRetrySeconds = 300;
constexpr size_t kNodesPerAutomaticJob = 4;
constexpr size_t kDeadRunsKept = 20;
constexpr const char* kTooOldForJob = "the agent of the swarm's leader is too old for it";

const JobKind& kind_of(const DataJob& job) {
  switch (job.request.kind) {
    case DataJobKind::kBackup:
      return backup_job();
    case DataJobKind::kMove:
      return move_job();
    case DataJobKind::kCheck:
      return check_job();
    case DataJobKind::kPrune:
      return prune_job();
    case DataJobKind::kDelete:
    case DataJobKind::kErase:
      return deletion_job();
    case DataJobKind::kPurge:
      return purge_job();
    case DataJobKind::kRestore:
    case DataJobKind::kOther:  // a later version's job may have replaced data, too
      break;
  }
  return restore_job();
}

bool is_move(const DataJob& job) {
  return job.request.kind == DataJobKind::kMove;
}

bool is_deletion(const DataRequest& request) {
  return request.kind == DataJobKind::kDelete || request.kind == DataJobKind::kErase;
}

bool is_busy(const DataBook& book, const std::string& app) {
  return std::ranges::any_of(book.jobs,
                             [&](const DataJob& job) { return job.is_active() && concerns(job.request, app); });
}

// Once these have begun, only their end tells what the application has.
bool must_be_finished(const DataJob& job) {
  const StepRules::IfFailed rule = rules_of(job.step()).if_failed;
  return rule == StepRules::kFinish || (rule == StepRules::kAtomic && job.has_replaced);
}

void add_error(DataJob& job, std::string why) {
  add_sentence(job.error, job, std::move(why));
}

void note_restore(const DataView& view, DataBook& book, const DataJob& job) {
  const std::optional<AppBackup>& source = job.request.source;
  if (!source || !book.apps.contains(source->app)) return;
  RestoreHistory& history = book.apps.at(source->app).restores;
  const bool is_trial = job.request.kind == DataJobKind::kCheck;
  if (is_trial) history.untried = job.untried;
  if (job.error.empty() && job.untried.empty() && job.request.scope.is_whole())
    history = {view.now, source->id, is_trial};
}

void end_job(const DataView& view, DataBook& book, DataJob& job) {
  job.state = job.error.empty() ? DataJobState::kSucceeded : DataJobState::kFailed;
  job.holds = false;
  job.is_half_restored =
      job.has_replaced && !job.error.empty() && std::ranges::count(job.steps, Kind::kRedeploy, &DataStep::kind) == 0;
  if (!job.is_half_restored) job.stopped.clear();
  if (job.is_half_restored)
    add_error(
        job, job.request.app + " was left stopped until a restore succeeds. A deploy starts it with the data as it is");
  job.steps.clear();
  job.since = view.now;
  const bool is_cancelled = !job.cancelled_by.empty();
  if (!is_cancelled) note_restore(view, book, job);
  // A refusal says nothing about the backups.
  if (job.request.kind == DataJobKind::kBackup && is_half_restored(book, job.request.app)) return;
  const auto state = book.apps.find(job.request.app);
  if (state != book.apps.end() && (!is_cancelled || job.is_automatic)) kind_of(job).note_end(state->second, job);
}

bool is_late(const DataView& view, const DataBook& book, const std::string& id, const DataRequest& request) {
  return !book.waiting.contains(id) && view.now - request.time >= kRequestLifeSeconds;
}

void add_job(const DataView& view, DataBook& book, const std::string& id, const DataRequest& request,
             bool is_automatic) {
  DataJob& job = book.jobs.emplace_back(DataJob{id, request, is_automatic});
  job.since = view.now;
  job.from = Place(request.instance);
  job.steps = {{is_deletion(request) ? Kind::kHold : Kind::kPrepare}};
  if (is_late(view, book, id, request)) add_error(job, "the swarm had no leader for an hour after it was requested");
  if (request.kind == DataJobKind::kOther) add_error(job, kTooOldForJob);
  if (!is_deletion(request) && !view.stacks.backups) add_error(job, "the cluster has no backups");
  if (!job.error.empty()) end_job(view, book, job);
}

Result<DataSteps> next_steps(const DataView& view, BackupState& state, DataJob& job) {
  if (job.step().kind != Kind::kPrepare && job.step().kind != Kind::kHold) return DataSteps();
  if (job.request.kind == DataJobKind::kOther) return Failure{std::string(kTooOldForJob)};
  return kind_of(job).next(view, state, job);
}

// Replaces the rest of the job by its cleanup.
void give_up(const DataView& view, DataBook& book, DataJob& job) {
  const Kind kind = job.step().kind;
  DataSteps cleanup = kind_of(job).undo(view, job);
  for (const DataStep& done : std::span(job.steps).first(job.next + 1)) {
    const DataStep discard{Kind::kDiscard, done.place, done.volumes};
    if (rules_of(done).writes == StepRules::kFetched && std::ranges::count(cleanup, discard) == 0)
      cleanup.push_back(discard);
  }
  if (std::exchange(job.is_cancelling, false)) add_error(job, "it was cancelled by " + job.cancelled_by);
  job.steps.resize(job.next + 1);
  job.steps.insert(job.steps.end(), cleanup.begin(), cleanup.end());
  if (!job.has_replaced) job.stopped.clear();
  job.holds = kind == Kind::kStart || kind == Kind::kSwap || !job.stopped.empty();
  go_on(view, book, job);
}

// Returns whether the job plans its steps again in the next pass. A move does not: its command provides the node.
bool awaits_node(const DataView& view, DataJob& job, const Error& error) {
  if (error.code != kLacksNode || is_move(job)) return false;
  if (std::exchange(job.obstacle, error.message).empty()) job.since = view.now;
  return view.now - job.since < kNodeWaitSeconds;
}

// The ledger has taken them over.
void forget_obsolete_copies(const DataView& view, DataBook& book) {
  for (auto& each : book.obsolete) {
    std::erase_if(each.second, [&](const std::string& volume) {
      return copy_on(view.ledger, volume, Place(each.first)) != nullptr;
    });
  }
  std::erase_if(book.obsolete,
                [&](const auto& each) { return each.second.empty() || view.reach(Place(each.first)).node == nullptr; });
}

void add_automatic_job(const DataView& view, DataBook& book, DataJobKind kind, const std::string& app) {
  const std::string id = short_hash(fmt::format("{} {} {}", app, view.now, book.jobs.size())).substr(0, 8);
  add_job(view, book, id, {kind, app, view.now}, true);
}

void begin_cleanups(const DataView& view, DataBook& book) {
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (copy.state != CopyState::kObsolete || copy.is_empty || is_busy(book, copy.app)) continue;
    const auto has_just_failed = [&](const DataJob& job) {
      return job.request.kind == DataJobKind::kErase && job.request.app == copy.app &&
             job.state == DataJobState::kFailed && view.now - job.since < kCleanupRetrySeconds;
    };
    DataSteps steps = plan_cleanup(view, copy.app);
    if (steps.empty() || std::ranges::any_of(book.jobs, has_just_failed)) continue;
    add_automatic_job(view, book, DataJobKind::kErase, copy.app);
    book.jobs.back().steps = std::move(steps);
  }
}

// Only an operator's deletion or restore may change the files of a copy that counts.
Status<> check_overwritten(const DataView& view, const DataJob& job) {
  const DataStep& step = job.step();
  const bool is_requested = (is_deletion(job.request) && !job.is_automatic) || job.request.kind == DataJobKind::kPurge;
  if (is_requested || rules_of(step).writes != StepRules::kUnused) return {};
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (copy.place == step.place && step.volumes.contains(copy.name) && copy.is_live() &&
        !(copy.is_found && step.kind == Kind::kCopyIn))
      return Failure{"the node has another volume " + copy.name};
  }
  return {};
}

// A restore waits neither for a weekly trial, nor for the tasks of the restore that it replaces.
void make_way(const DataView& view, DataBook& book, const DataRequest& request) {
  if (request.kind != DataJobKind::kRestore) return;
  for (DataJob& job : book.jobs) {
    if (!job.is_active()) continue;
    const Kind kind = job.step().kind;
    const bool is_trial = job.is_automatic && !job.is_cancelling && (kind == Kind::kFetchDump || kind == Kind::kTrial);
    if (is_trial && concerns(request, job.request.app))
      fail_step(view, book, job, "a restore was requested", StepEffect::kNotBegun);
    if (kind == Kind::kRedeploy && job.request.app == request.app)
      fail_step(view, book, job, "another restore has taken its place before all tasks ran");
  }
}

void begin_requested_jobs(const DataView& view, const DataRequests& requests, DataBook& book,
                          const std::set<std::string>& deferred) {
  std::set<std::pair<int64_t, std::string>> order;
  for (const auto& [id, request] : requests) {
    if (std::ranges::count(book.jobs, id, &DataJob::id) == 0) order.emplace(pending_job(id, request).sent, id);
  }
  std::set<std::string> waiting, queued_apps;
  for (const auto& [sent, id] : order) {
    const DataRequest& request = requests.at(id);
    const std::set<std::string> apps = {request.app, request.source ? request.source->app : request.app};
    const auto is_taken = [&](const std::string& app) { return queued_apps.contains(app) || is_busy(book, app); };
    const bool is_valid = !is_late(view, book, id, request);
    if (is_valid) make_way(view, book, request);
    if (is_valid && (deferred.contains(id) || std::ranges::any_of(apps, is_taken))) {
      waiting.insert(id);
      queued_apps.insert(apps.begin(), apps.end());
    } else {
      add_job(view, book, id, request, false);
    }
  }
  book.waiting = std::move(waiting);
}

}  // namespace

void JobKind::note(const DataView&, BackupState&, DataJob& job, const StepResult& result) const {
  job.warnings.insert(job.warnings.end(), result.warnings.begin(), result.warnings.end());
}

bool JobKind::note_failure(DataJob& job, const std::string& why, StepEffect) const {
  add_error(job, why);
  return false;
}

void add_sentence(std::string& text, const DataJob& job, std::string why) {
  const bool begins_with_name = why.find_first_of("_-") < why.find(' ') || why.starts_with(job.request.app + " ");
  if (!begins_with_name) why[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(why[0])));
  text += (text.empty() ? "" : " ") + why + (why.ends_with('.') ? "" : ".");
}

void note_outcome(DataOutcome& outcome, const DataJob& job) {
  outcome = {job.since, job.error.empty() ? 0 : outcome.failures + 1, job.error};
}

bool has_begun(const DataJob& job, Kind kind) {
  return std::ranges::count(std::span(job.steps).first(job.next + 1), kind, &DataStep::kind) > 0;
}

void go_on(const DataView& view, DataBook& book, DataJob& job) {
  job.attempt = 0;
  job.obstacle.clear();
  job.since = view.now;
  if (++job.next >= job.steps.size()) return end_job(view, book, job);
  const DataStep& step = job.step();
  if (step.kind == Kind::kRecord && job.backup.is_partial() && !job.backup.has_data()) return end_job(view, book, job);
  if (rules_of(step).writes == StepRules::kData) job.has_replaced = true;
  follow_stops(view, book, job);
}

bool concerns(const DataRequest& request, const std::string& app) {
  return request.app == app || (request.source && request.source->app == app);
}

const DataJob* active_job(const DataBook& book, const std::string& app) {
  const auto found =
      std::ranges::find_if(book.jobs, [&](const DataJob& job) { return job.is_active() && job.request.app == app; });
  return found == book.jobs.end() ? nullptr : &*found;
}

void begin_jobs(const DataView& view, const DataRequests& requests, DataBook& book,
                const std::set<std::string>& deferred) {
  std::erase_if(book.jobs, [&](const DataJob& job) {
    return !job.is_active() && !job.is_half_restored &&
           view.now - job.since >= (job.has_replaced ? kRestoreKeptSeconds : kJobKeptSeconds);
  });
  follow_schedules(view, book);
  forget_obsolete_copies(view, book);
  begin_requested_jobs(view, requests, book, deferred);
  begin_cleanups(view, book);
  // restic takes a good part of a small node.
  const size_t limit = 1 + view.docker.nodes.size() / kNodesPerAutomaticJob;
  for (const auto& [app, state] : book.apps) {
    if (std::cmp_greater_equal(std::ranges::count_if(book.jobs, &DataJob::is_active), limit)) break;
    if (is_half_restored(book, app)) continue;
    if (const std::optional<DataJobKind> kind = due_job(view, app, state); kind && !is_busy(book, app))
      add_automatic_job(view, book, *kind, app);
  }
}

std::string why_final(const DataJob& job) {
  const StepRules::IfCancelled rule = rules_of(job.step()).if_cancelled;
  if (rule == StepRules::kCleanup) return "It only cleans up, and then ends.";
  const std::string why = kind_of(job).why_final(job);
  return why.empty() && rule == StepRules::kTooLate ? "A later version of the agent has begun it." : why;
}

void cancel_job(const DataView& view, const DataRequests& requests, DataBook& book, const std::string& id,
                const std::string& who) {
  const auto job = std::ranges::find(book.jobs, id, &DataJob::id);
  if (job == book.jobs.end() && requests.contains(id)) {
    DataJob& withdrawn = book.jobs.emplace_back(DataJob{id, requests.at(id)});
    withdrawn.cancelled_by = who;
    add_error(withdrawn, "it was cancelled by " + who);
    end_job(view, book, withdrawn);
  } else if (job != book.jobs.end() && job->is_active() && job->cancelled_by.empty() && why_final(*job).empty()) {
    job->cancelled_by = who;
    job->is_cancelling = true;
  }
}

void finish_step(const DataView& view, DataBook& book, DataJob& job, const StepResult& result) {
  BackupState& state = book.apps[job.request.app];
  if (job.step().kind == Kind::kPrepare) {
    if (std::exchange(state.key, result.key) != result.key) state.check = state.prune = {view.now};
    job.backup.is_sealed = result.is_sealed;
  }
  kind_of(job).note(view, state, job, result);
  if (job.is_cancelling) return give_up(view, book, job);
  const Result<DataSteps> more = next_steps(view, state, job);
  if (!more.ok() && awaits_node(view, job, more.error())) return;
  if (!more.ok()) return fail_step(view, book, job, more.error().message);
  if (const Status<> allowed = check_not_half_restored(book, job, *more); !allowed.ok())
    return fail_step(view, book, job, allowed.error().message);
  for (const DataStep& step : *more) {
    if (rules_of(step).writes == StepRules::kDraft) state.doomed.insert(kDraftTag);
    job.steps.push_back(step);
  }
  go_on(view, book, job);
}

void fail_step(const DataView& view, DataBook& book, DataJob& job, const std::string& why, StepEffect effect) {
  if (kind_of(job).recover(view, book, job, why, effect)) return;
  if (job.is_cancelling) return give_up(view, book, job);
  const StepRules& rules = rules_of(job.step());
  const bool is_lost = effect == StepEffect::kUnknown;
  if (rules.if_failed == StepRules::kWarn && view.reach(job.step().place).node != nullptr)
    job.warnings.push_back(
        fmt::format("{} may keep the fetched files until the next restore, because the cleanup has "
                    "failed: {}.",
                    job.step().place.name, why));
  if (rules.if_failed == StepRules::kWarn || rules.if_failed == StepRules::kSkip) return go_on(view, book, job);
  const bool is_worth_repeating = is_lost && job.attempt + 1 < kMaxAttempts && !can_end_outage(job);
  if (is_worth_repeating || ((is_lost || rules.if_failed == StepRules::kFinish) && must_be_finished(job) &&
                             (!job.step().is_run() || view.reach(job.step().place).node != nullptr))) {
    ++job.attempt;
    job.since = view.now;
    job.obstacle = why;
    return;
  }
  const std::string text = rules.where == StepRules::kLeader ? why : fmt::format("{} failed: {}", step_text(job), why);
  if (kind_of(job).note_failure(job, text, effect)) return go_on(view, book, job);
  give_up(view, book, job);
}

void note_dead_run(DataBook& book, const Run& run) {
  std::vector<std::string>& runs = book.apps[run.app].dead_runs;
  if (runs.size() >= kDeadRunsKept) runs.erase(runs.begin());
  runs.push_back(run.id);
}

bool can_end_outage(const DataJob& job) {
  if (is_move(job)) return job.holds;
  return job.request.kind == DataJobKind::kRestore && !job.has_replaced && !job.stopped.empty() && !job.awaited.empty();
}

Run run_of(const DataJob& job) {
  Run run{job.request.app, fmt::format("{}-{}-{}", job.id, job.next, job.attempt), to_string(job.request.kind),
          RunKind::kData};
  run.timeout = is_move(job) && job.holds ? kHandoverTimeoutSeconds : kDataRunTimeoutSeconds;
  return run;
}

Result<bool> may_run(const DataView& view, const DataJob& job) {
  const Reach reach = view.reach(job.step().place);
  const int64_t waited = view.now - job.since;
  TRY(check_overwritten(view, job));
  if (reach.is_ready()) return are_tasks_stopped(view, job) && (job.attempt == 0 || waited >= kRepeatDelaySeconds);
  const StepRules::IfFailed rule = rules_of(job.step()).if_failed;
  const bool ends_short_wait =
      (rule == StepRules::kWarn || can_end_outage(job)) && (waited >= kShortNodeWaitSeconds || reach.node == nullptr);
  const bool is_urgent = (is_move(job) && job.holds) || ends_short_wait || rule == StepRules::kSkip || reach.is_away();
  if (!is_urgent && (waited < kNodeWaitSeconds || (must_be_finished(job) && reach.node != nullptr))) return false;
  return Failure{fmt::format("the node is {}", reach.node == nullptr ? "gone" : "not ready")};
}

std::string progress_text(const DataJob& job) {
  if (job.is_cancelling) return "Cancelling";
  if (job.obstacle.empty()) return step_text(job);
  if (job.attempt >= kMaxAttempts)
    return fmt::format("{} again, until you fix the cause: {}", step_text(job), job.obstacle);
  if (job.attempt > 0) return step_text(job) + " again, because " + job.obstacle;
  return fmt::format("Waiting up to {} minutes, because {}", kNodeWaitSeconds / 60, job.obstacle);
}

}  // namespace terrace::node
