#include "node/apps/data/data_jobs.h"

#include <algorithm>
#include <cctype>
#include <span>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/copies.h"
#include "base/age.h"
#include "base/try.h"
#include "compose/files.h"
#include "docker/placement.h"
#include "node/apps/data/backup_schedule.h"
#include "node/apps/data/data_plans.h"
#include "node/apps/data/step_text.h"
#include "node/apps/volumes/holds.h"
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
constexpr int64_t kRestartTimeoutSeconds = 600;
constexpr int64_t kRestartGraceSeconds = 60;  // for a service that reports an error
constexpr int64_t kSteadySeconds = 10;        // a task that crashes also runs for a moment
constexpr int64_t kMomentDelaySeconds = 15;   // for all nodes of a backup to start their runs
constexpr int64_t kCleanupRetrySeconds = 300;
constexpr size_t kNodesPerAutomaticJob = 4;
constexpr size_t kDeadRunsKept = 20;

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
  return job.step().kind == Kind::kSwap || (job.step().kind == Kind::kLoad && job.has_replaced);
}

void add_sentence(std::string& text, const DataJob& job, std::string why) {
  const bool begins_with_name = why.find_first_of("_-") < why.find(' ') || why.starts_with(job.request.app + " ");
  if (!begins_with_name) why[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(why[0])));
  text += (text.empty() ? "" : " ") + why + (why.ends_with('.') ? "" : ".");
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

// Returns the job's stopped services, without those that a deploy has started or deleted.
std::set<std::string> still_stopped(const DataView& view, const DataJob& job) {
  std::set<std::string> names;
  for (const Service* service : view.services_of(job.request.app)) {
    if (service->labels.contains(kStoppedLabel) && job.stopped.contains(service->name)) names.insert(service->name);
  }
  return names;
}

void end_job(const DataView& view, DataBook& book, DataJob& job) {
  job.state = job.error.empty() ? DataJobState::kSucceeded : DataJobState::kFailed;
  job.holds = false;
  job.stopped = job.has_replaced ? still_stopped(view, job) : std::set<std::string>();
  if (!job.stopped.empty())
    add_error(
        job, job.request.app + " was left stopped until a restore succeeds. A deploy starts it with the data as it is");
  job.steps.clear();
  job.since = view.now;
  const bool is_cancelled = !job.cancelled_by.empty();
  if (!is_cancelled) note_restore(view, book, job);
  const auto state = book.apps.find(job.request.app);
  if (state == book.apps.end() || (is_cancelled && !job.is_automatic)) return;
  // A failed check would say that the backups are damaged.
  if (is_cancelled && job.request.kind == DataJobKind::kCheck) {
    state->second.check.time = view.now;
    return;
  }
  if (job.request.kind == DataJobKind::kBackup) state->second.is_partial = job.is_recorded && job.backup.is_partial();
  const std::map<DataJobKind, DataOutcome*> outcomes = {{DataJobKind::kBackup, &state->second.backup},
                                                        {DataJobKind::kCheck, &state->second.check},
                                                        {DataJobKind::kPrune, &state->second.prune}};
  if (const auto found = outcomes.find(job.request.kind); found != outcomes.end())
    *found->second = {view.now, job.error.empty() ? 0 : found->second->failures + 1, job.error};
}

void go_on(const DataView& view, DataBook& book, DataJob& job) {
  job.attempt = 0;
  job.obstacle.clear();
  job.since = view.now;
  if (++job.next >= job.steps.size()) return end_job(view, book, job);
  const DataStep& step = job.step();
  if (step.kind == Kind::kRecord && job.backup.is_partial() && !job.backup.has_data()) return end_job(view, book, job);
  if (step.kind == Kind::kStart) job.stopped.clear();
  if (step.kind == Kind::kRedeploy) {
    job.holds = false;
    for (DataJob& each : book.jobs) {
      if (each.request.app == job.request.app) each.stopped.clear();
    }
  }
  if (step.kind == Kind::kLoad || step.kind == Kind::kSwap) job.has_replaced = true;
  if (step.kind != Kind::kStop) return;
  const std::string& app = job.request.app;
  for (const Service* service : step.volumes.empty() ? view.services_of(app) : view.users_of(app, step.volumes)) {
    if (!service->is_replicated()) continue;
    job.stopped.insert(service->name);
    const auto runs = [&](const SwarmTask& task) {
      return task.service_id == service->id && task.state == TaskState::kRunning;
    };
    if (std::ranges::any_of(view.docker.tasks, runs)) job.awaited.insert(service->name);
  }
}

bool is_late(const DataView& view, const DataBook& book, const std::string& id, const DataRequest& request) {
  return !book.waiting.contains(id) && view.now - request.time >= kRequestLifeSeconds;
}

void add_job(const DataView& view, DataBook& book, const std::string& id, const DataRequest& request,
             bool is_automatic) {
  DataJob& job = book.jobs.emplace_back(DataJob{id, request, is_automatic});
  job.since = view.now;
  job.from = request.instance;
  job.steps = {{is_deletion(request) ? Kind::kHold : Kind::kPrepare}};
  if (is_late(view, book, id, request)) add_error(job, "the swarm had no leader for an hour after it was requested");
  if (request.kind == DataJobKind::kOther) add_error(job, "the agent of the swarm's leader is too old for it");
  if (!is_deletion(request) && !view.stacks.backups) add_error(job, "the cluster has no backups");
  if (!job.error.empty()) end_job(view, book, job);
}

std::set<std::string> replaced_parts(const DataSteps& steps) {
  std::set<std::string> parts;
  for (const DataStep& step : steps) {
    if (step.kind == Kind::kSwap) parts.insert(step.volumes.begin(), step.volumes.end());
    if (step.kind == Kind::kLoad) parts.insert(kDatabasePart);
  }
  return parts;
}

void name_backup(const DataView& view, BackupState& state, DataJob& job, const DataSteps& steps) {
  AppBackup& backup = job.backup;
  backup.id = fmt::format("{:%Y%m%d-%H%M%S}-{}", fmt::gmtime(view.now), job.id.substr(0, 4));
  backup.app = job.request.app;
  backup.time = view.now;
  backup.kind = job.is_automatic ? BackupKind::kScheduled : BackupKind::kManual;
  if (job.request.kind == DataJobKind::kRestore) {
    backup.kind = BackupKind::kBeforeRestore;
    backup.replaced = replaced_parts(steps);
  }
  if (view.records.contains(backup.app)) backup.version = view.records.at(backup.app).target.version;
  if (const ListedApp* listed = view.stacks.find(backup.app)) backup.images = listed->repository;
  backup.key = state.key;
  state.doomed.insert(backup.id);  // until it is recorded
}

Result<DataSteps> backup_steps(const DataView& view, DataJob& job) {
  const std::set<std::string> lost = view.lost_volumes(job.request.app);
  const std::string why = fmt::format("the lost data of {} must be restored first", fmt::join(lost, ", "));
  // As after "terrace down": what it has now is not its data.
  if (!lost.empty() && !view.is_deployed(job.request.app)) return Failure{why};
  DataSteps steps = TRY(plan_backup(view, job.request.app, true));
  if (!lost.empty()) add_error(job, why);
  job.backup.missing = lost;
  return steps;
}

// Returns whether a backup goes on without the part whose step has failed. A restore needs all of its backup.
bool leaves_part_out(DataJob& job) {
  const DataStep& step = job.step();
  const bool is_dump = step.kind == Kind::kDump || step.kind == Kind::kSaveDump;
  if (job.request.kind != DataJobKind::kBackup || (!is_dump && step.kind != Kind::kSave)) return false;
  job.backup.missing.insert(step.volumes.begin(), step.volumes.end());
  if (is_dump) {
    job.backup.missing.insert(kDatabasePart);
    job.backup.database.reset();
  }
  if (step.kind == Kind::kDump) ++job.next;  // there is no dump to save
  return true;
}

Result<DataSteps> check_steps(const DataView& view, const BackupState& state, DataJob& job) {
  if (view.backups == nullptr) return Failure{std::string("the backups can't be listed")};
  const AppBackup* tried = backup_to_try(own_backups(view, job.request.app, state));
  if (tried == nullptr) return DataSteps();
  const std::string instance = TRY(any_node(view));
  job.request.source = *tried;
  DataSteps steps = {{Kind::kCheck, instance}};
  if (const std::optional<BackupPart>& dump = tried->database; dump && view.has_database(tried->app)) {
    steps.insert(steps.end(), {{Kind::kFetchDump, instance, {}, dump->snapshot},
                               {Kind::kOpenTrial},
                               {Kind::kTrial, instance},
                               {Kind::kCloseTrial},
                               {Kind::kDiscard, instance}});
  } else if (dump) {
    add_sentence(job.untried, job, "the application no longer has a database");
  }
  return steps;
}

// Returns whether the failure of the present step leaves open if a restore would work.
bool leaves_untried(const DataJob& job, StepEffect effect) {
  if (job.request.kind != DataJobKind::kCheck) return false;
  const Kind kind = job.step().kind;
  if (kind == Kind::kFetchDump || kind == Kind::kTrial)
    return effect == StepEffect::kNotBegun || effect == StepEffect::kUnknown;
  return kind == Kind::kOpenTrial || (kind == Kind::kCloseTrial && !job.untried.empty());
}

Result<DataSteps> steps_after_preparing(const DataView& view, BackupState& state, DataJob& job) {
  const std::string& app = job.request.app;
  switch (job.request.kind) {
    case DataJobKind::kBackup:
      return backup_steps(view, job);
    case DataJobKind::kRestore:
      if (view.is_deployed(app) || job.request.first.version.empty()) return DataSteps{{Kind::kHold}};
      return DataSteps{{Kind::kCreate}, {Kind::kHold}};
    case DataJobKind::kMove:
      return plan_move(view, job.request);
    case DataJobKind::kPrune:
      state.doomed.merge(expired_backups(view, app, state));
      return DataSteps{{Kind::kExpire}, {Kind::kForget, TRY(any_node(view))}};
    default:
      return check_steps(view, state, job);
  }
}

Result<DataSteps> steps_after_holding(const DataView& view, const DataJob& job) {
  if (job.request.kind == DataJobKind::kRestore) return plan_restore(view, job.request);
  if (is_deletion(job.request)) return plan_deletion(view, job.request);
  TRY(check_move(view, job.request.app, job.from, job.steps.back().instance, job.step().volumes));
  return DataSteps();
}

BackupPart saved_part(const DataView& view, const DataJob& job, const StepResult& result) {
  const DataStep& step = job.step();
  BackupPart part{result.snapshot, result.bytes, step.instance, step.volumes, result.pause};
  part.has_snapshots = result.has_snapshots;
  for (const std::string& volume : step.volumes) {
    const VolumeCopy* copy = own_copy(view.ledger, job.request.app, volume, step.instance);
    if (copy == nullptr) continue;
    // It may have got the number of a copy that was saved, and then lost.
    const std::vector<BackedUpCopy> saved = copies_in(job.backup, volume);
    const bool is_taken = std::ranges::count(saved, copy->number, &BackedUpCopy::number) > 0;
    part.copies[volume] = {copy->id, is_taken ? saved.back().number + 1 : copy->number, services_of(*copy)};
  }
  return part;
}

// A backup of a running application on several nodes says which of them did not pause briefly, or not with the others.
void warn_of_moment(DataJob& job, const StepResult& result) {
  if (std::ranges::count(job.steps, Kind::kWarmUp, &DataStep::kind) == 0) return;
  const DataStep& step = job.step();
  if (result.lacks_snapshot)
    job.warnings.push_back(fmt::format("{} took no snapshot, so its tasks were paused for up to {} seconds.",
                                       step.instance, result.pause));
  if (result.is_in_time) return;
  job.warnings.push_back(job.backup.warnings.emplace_back(
      fmt::format("{} did not pause together with the other nodes, so this backup has {} from another moment.",
                  step.instance, fmt::join(step.volumes, ", "))));
}

void note_result(const DataView& view, DataBook& book, DataJob& job, const StepResult& result) {
  const DataStep& step = job.step();
  BackupState& state = book.apps[job.request.app];
  if (step.kind == Kind::kPrepare) {
    if (std::exchange(state.key, result.key) != result.key) state.check = state.prune = {view.now};
    job.backup.is_sealed = result.is_sealed;
  }
  if (step.kind == Kind::kWarmUp) job.moment = view.now + kMomentDelaySeconds;
  if (step.kind == Kind::kSave) {
    job.backup.parts.push_back(saved_part(view, job, result));
    warn_of_moment(job, result);
  }
  if (step.kind == Kind::kDump) {
    job.backup.database = {.snapshot = "", .identity = result.identity};
    job.backup.warnings = result.warnings;
  }
  if (step.kind == Kind::kSaveDump)
    job.backup.database = {.snapshot = result.snapshot,
                           .bytes = result.bytes,
                           .identity = job.backup.database.value_or(BackupPart()).identity};
  // Those of the backup before a restore are not about the restore.
  if (job.request.kind != DataJobKind::kRestore || step.kind == Kind::kLoad)
    job.warnings.insert(job.warnings.end(), result.warnings.begin(), result.warnings.end());
  if (step.kind == Kind::kCopyOut) {
    job.previous_snapshot = std::exchange(job.snapshot, result.snapshot);
    job.copied_since = result.since;
  }
  if (step.kind == Kind::kRecord) {
    job.is_recorded = true;
    state.doomed.erase(job.backup.id);
    if (job.backup.kind != BackupKind::kBeforeRestore) state.covered = job.backup.time;
  }
  if (step.kind == Kind::kSwitch && is_move(job)) job.from = step.instance;
  if (step.kind == Kind::kForget) state.doomed.clear();
  if (step.kind == Kind::kCheck && !opens_snapshot(step)) ++state.checks;
}

// Returns the steps that clean up after the present one has failed.
DataSteps steps_after_failure(const DataView& view, const DataJob& job) {
  const DataStep& step = job.step();
  if (step.kind == Kind::kStart && job.from != job.request.instance) {
    // The services may have written something on their new node.
    DataSteps back = plan_handover(job.from, job.request.instance, step.volumes);
    if (!view.is_ready(job.from)) std::erase_if(back, [](const DataStep& each) { return each.is_run(); });
    return view.is_ready(job.request.instance) ? back : DataSteps();
  }
  DataSteps steps;
  if (step.kind == Kind::kOpenTrial || step.kind == Kind::kTrial) steps.push_back({Kind::kCloseTrial});
  if (job.is_cancelling && (step.kind == Kind::kDump || step.kind == Kind::kSaveDump))
    steps.push_back({Kind::kDiscard, step.instance});
  // The ledger has the other nodes' copies already, so they must get their files.
  for (size_t i = job.next + 1; i < job.steps.size() && step.kind == Kind::kSwap; ++i) {
    if (job.steps[i].kind == Kind::kSwap) steps.push_back(job.steps[i]);
  }
  for (size_t i = 0; i <= job.next; ++i) {
    const DataStep& done = job.steps[i];
    if (done.kind == Kind::kCreate && !job.has_replaced) steps.push_back({Kind::kRemove});
    const DataStep discard{Kind::kDiscard, done.instance, done.volumes};
    if ((done.kind == Kind::kFetch || done.kind == Kind::kFetchDump) && std::ranges::count(steps, discard) == 0)
      steps.push_back(discard);
  }
  return steps;
}

// Replaces the rest of the job by its cleanup.
void give_up(const DataView& view, DataBook& book, DataJob& job) {
  const Kind kind = job.step().kind;
  const DataSteps cleanup = steps_after_failure(view, job);
  if (std::exchange(job.is_cancelling, false)) add_error(job, "it was cancelled by " + job.cancelled_by);
  job.steps.resize(job.next + 1);
  job.steps.insert(job.steps.end(), cleanup.begin(), cleanup.end());
  if (!job.has_replaced) job.stopped.clear();
  job.holds = kind == Kind::kStart || kind == Kind::kSwap || !job.stopped.empty();
  go_on(view, book, job);
}

// Only the server can tell whether a load that was stopped has committed.
void ask_for_rollback(const DataView& view, DataBook& book, DataJob& job) {
  job.is_cancelling = false;
  const DataStep load = job.step();
  job.steps.insert(job.steps.begin() + static_cast<std::ptrdiff_t>(job.next) + 1,
                   {{Kind::kEndLoad, load.instance}, load});
  go_on(view, book, job);
}

// The cancel has come too late, or nobody can tell.
void repeat_load(const DataView& view, DataBook& book, DataJob& job, const std::string& why) {
  job.cancelled_by.clear();
  go_on(view, book, job);
  job.attempt = 1;
  job.obstacle = why;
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
    std::erase_if(each.second,
                  [&](const std::string& volume) { return copy_on(view.ledger, volume, each.first) != nullptr; });
  }
  std::erase_if(book.obsolete,
                [&](const auto& each) { return each.second.empty() || view.node_of(each.first) == nullptr; });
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
  const bool is_requested = is_deletion(job.request) && !job.is_automatic;
  if (is_requested || (step.kind != Kind::kErase && step.kind != Kind::kCopyIn)) return {};
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (copy.instance == step.instance && step.volumes.contains(copy.name) && copy.is_live() &&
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

bool concerns(const DataRequest& request, const std::string& app) {
  return request.app == app || (request.source && request.source->app == app);
}

const DataJob* active_job(const DataBook& book, const std::string& app) {
  const auto found =
      std::ranges::find_if(book.jobs, [&](const DataJob& job) { return job.is_active() && job.request.app == app; });
  return found == book.jobs.end() ? nullptr : &*found;
}

bool has_left_stopped(const DataJob& job) {
  return !job.is_active() && !job.stopped.empty();
}

std::set<std::string> left_stopped_apps(const DataBook& book) {
  std::set<std::string> apps;
  for (const DataJob& job : book.jobs) {
    if (has_left_stopped(job)) apps.insert(job.request.app);
  }
  return apps;
}

void begin_jobs(const DataView& view, const DataRequests& requests, DataBook& book,
                const std::set<std::string>& deferred) {
  for (DataJob& job : book.jobs) {
    if (has_left_stopped(job)) job.stopped = still_stopped(view, job);
  }
  std::erase_if(book.jobs, [&](const DataJob& job) {
    return !job.is_active() && !has_left_stopped(job) &&
           view.now - job.since >= (job.has_replaced ? kRestoreKeptSeconds : kJobKeptSeconds);
  });
  follow_schedules(view, book);
  forget_obsolete_copies(view, book);
  begin_requested_jobs(view, requests, book, deferred);
  begin_cleanups(view, book);
  // restic takes a good part of a small node.
  const size_t limit = 1 + view.docker.nodes.size() / kNodesPerAutomaticJob;
  const std::set<std::string> half_replaced = left_stopped_apps(book);
  for (const auto& [app, state] : book.apps) {
    if (std::cmp_greater_equal(std::ranges::count_if(book.jobs, &DataJob::is_active), limit)) break;
    if (half_replaced.contains(app)) continue;  // a backup of that data would be the next restore's default
    if (const std::optional<DataJobKind> kind = due_job(view, app, state); kind && !is_busy(book, app))
      add_automatic_job(view, book, *kind, app);
  }
}

std::string why_final(const DataJob& job) {
  const Kind kind = job.step().kind;
  const auto taken = std::span(job.steps).first(job.next + 1);
  const bool has_switched = std::ranges::count(taken, Kind::kSwitch, &DataStep::kind) > 0;
  const std::string undo = job.is_recorded ? " The earlier data is in the backup " + job.backup.id + "." : "";
  if (kind == Kind::kDiscard || kind == Kind::kRemove || kind == Kind::kCloseTrial)
    return "It only cleans up, and then ends.";
  if (kind == Kind::kRedeploy)
    return "The data is in place, and the tasks are starting. A deploy or a restore may follow now." + undo;
  if (is_move(job) && has_switched)
    return "The volumes have moved. It starts the tasks on their new node, and moves them back if that fails.";
  if (kind == Kind::kEndLoad || (kind == Kind::kLoad && job.attempt == 0)) return "";  // it is one transaction
  if (job.has_replaced || has_switched)
    return "It has begun to replace the data. It puts the rest in place, and then starts the tasks." + undo;
  if (is_deletion(job.request) && (kind == Kind::kErase || kind == Kind::kRelease))
    return "It has begun to delete the files, and deletes the rest.";
  if (job.request.kind == DataJobKind::kBackup && kind == Kind::kRecord) return "It has saved all data, and ends now.";
  return kind == Kind::kOther ? "A later version of the agent has begun it." : "";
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
  note_result(view, book, job, result);
  if (job.step().kind == Kind::kEndLoad) {
    job.has_replaced = false;
    job.is_cancelling = true;
  } else if (job.step().kind == Kind::kLoad && std::exchange(job.is_cancelling, false)) {
    job.cancelled_by.clear();
  }
  if (job.is_cancelling) return give_up(view, book, job);
  BackupState& state = book.apps[job.request.app];
  Result<DataSteps> more = DataSteps();
  if (job.step().kind == Kind::kPrepare) more = steps_after_preparing(view, state, job);
  if (job.step().kind == Kind::kHold) more = steps_after_holding(view, job);
  if (!more.ok() && awaits_node(view, job, more.error())) return;
  if (!more.ok()) return fail_step(view, book, job, more.error().message);
  for (const DataStep& step : *more) {
    if (step.kind == Kind::kRecord) name_backup(view, state, job, *more);
    if (step.kind == Kind::kSave || step.kind == Kind::kCopyOut) state.doomed.insert(kDraftTag);
    job.steps.push_back(step);
  }
  go_on(view, book, job);
}

void fail_step(const DataView& view, DataBook& book, DataJob& job, const std::string& why, StepEffect effect) {
  const Kind kind = job.step().kind;
  if (job.is_cancelling) return kind == Kind::kLoad ? ask_for_rollback(view, book, job) : give_up(view, book, job);
  if (kind == Kind::kEndLoad) return repeat_load(view, book, job, why);
  const bool is_lost = effect == StepEffect::kUnknown;
  if (kind == Kind::kDiscard && view.node_of(job.step().instance) != nullptr)
    job.warnings.push_back(
        fmt::format("{} may keep the fetched files until the next restore, because the cleanup has "
                    "failed: {}.",
                    job.step().instance, why));
  if (kind == Kind::kDiscard || kind == Kind::kRemove || kind == Kind::kWarmUp) return go_on(view, book, job);
  // PostgreSQL has rolled it back.
  if (kind == Kind::kLoad && !is_lost && effect != StepEffect::kPartial && job.attempt == 0) job.has_replaced = false;
  const bool is_worth_repeating = is_lost && job.attempt + 1 < kMaxAttempts && !can_end_outage(job);
  if (is_worth_repeating ||
      ((is_lost || kind == Kind::kSwap) && must_be_finished(job) && view.node_of(job.step().instance) != nullptr)) {
    ++job.attempt;
    job.since = view.now;
    job.obstacle = why;
    return;
  }
  const bool names_step = job.step().is_run() || kind == Kind::kOpenTrial || kind == Kind::kCloseTrial;
  add_sentence(leaves_untried(job, effect) ? job.untried : job.error, job,
               names_step ? fmt::format("{} failed: {}", step_text(job), why) : why);
  if (kind == Kind::kTrial && !job.error.empty())
    add_error(job, "a restore would fail, too. Fix the cause in the database, take a backup, and check again");
  if (leaves_part_out(job)) return go_on(view, book, job);
  give_up(view, book, job);
}

void note_dead_run(DataBook& book, const Run& run) {
  std::vector<std::string>& runs = book.apps[run.app].dead_runs;
  if (runs.size() >= kDeadRunsKept) runs.erase(runs.begin());
  runs.push_back(run.id);
}

std::optional<nlohmann::json> spec_for_job(const DataView& view, const DataBook& book, const Service& service) {
  const DataJob* job = active_job(book, service.app);
  if (job != nullptr && job->stopped.contains(service.name)) {
    if (service.replicas == 0) return std::nullopt;
    nlohmann::json spec = service.spec;
    spec["Labels"][kStoppedLabel] = std::to_string(wanted_replicas(service));
    spec["Labels"].erase(kMovingLabel);
    spec["Mode"]["Replicated"]["Replicas"] = 0;
    return spec;
  }
  if (!service.labels.contains(kStoppedLabel)) return std::nullopt;
  // A deploy starts it after its migrations.
  if ((job != nullptr && job->step().kind == Kind::kRedeploy) || left_stopped_apps(book).contains(service.app))
    return std::nullopt;
  nlohmann::json spec = held_spec(view.docker, view.ledger, service).value_or(service.spec);
  spec["Labels"].erase(kStoppedLabel);
  spec["Mode"]["Replicated"]["Replicas"] = wanted_replicas(service);
  return spec;
}

bool may_hold(const DataView& view, const DataBook& book, const DataJob& job) {
  const std::string& app = job.request.app;
  if (view.is_settled(app)) return true;
  const DataJob* last = nullptr;
  for (const DataJob& each : book.jobs) {
    if (each.request.app == app && each.request.kind == DataJobKind::kRestore && !each.is_active()) last = &each;
  }
  // Migrations begin whether or not the application is held.
  return job.request.kind == DataJobKind::kRestore && last != nullptr && last->has_replaced &&
         last->state == DataJobState::kFailed && view.is_deployed(app) &&
         view.records.at(app).stage != AppStage::kMigrations;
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

std::vector<DataJob> at_running_steps(const DataJob& job) {
  std::vector<DataJob> all = {job};
  if (job.moment == 0 || job.step().kind != Kind::kSave) return all;
  for (size_t i = job.next + 1; i < job.steps.size() && job.steps[i].kind == Kind::kSave; ++i) {
    all.push_back(job);
    all.back().next = i;
    all.back().attempt = 0;
  }
  return all;
}

bool are_tasks_stopped(const DataView& view, const DataJob& job) {
  if (job.stopped.empty()) return true;
  std::set<std::string> ids;
  for (const Service* service : view.services_of(job.request.app)) {
    if (!job.stopped.contains(service->name)) continue;
    if (service->replicas > 0) return false;
    ids.insert(service->id);
  }
  // A node that is down reports no end. No run begins there until it is back, and has reported.
  std::set<std::string> silent;
  for (const SwarmNode& node : view.docker.nodes) {
    if (node.is_down()) silent.insert(node.id);
  }
  const std::map<std::string, std::string> known = instances_by_node(view.docker.nodes);
  return std::ranges::none_of(view.docker.tasks, [&](const SwarmTask& task) {
    const std::string& node = task.node_id;
    return ids.contains(task.service_id) && task.may_still_run() && known.contains(node) && !silent.contains(node);
  });
}

Result<bool> may_run(const DataView& view, const DataJob& job) {
  const std::string& instance = job.step().instance;
  const int64_t waited = view.now - job.since;
  TRY(check_overwritten(view, job));
  if (view.is_ready(instance))
    return are_tasks_stopped(view, job) && (job.attempt == 0 || waited >= kRepeatDelaySeconds);
  const bool ends_short_wait = (job.step().kind == Kind::kDiscard || can_end_outage(job)) &&
                               (waited >= kShortNodeWaitSeconds || view.node_of(instance) == nullptr);
  const bool is_urgent = (is_move(job) && job.holds) || ends_short_wait || job.step().kind == Kind::kWarmUp;
  if (!is_urgent && (waited < kNodeWaitSeconds || (must_be_finished(job) && view.node_of(instance) != nullptr)))
    return false;
  return Failure{fmt::format("the node is {}", view.node_of(instance) == nullptr ? "gone" : "not ready")};
}

Result<bool> have_started(const DataView& view, const DataJob& job, const std::vector<ServiceView>& services) {
  const std::string& instance = job.step().instance;
  const auto is_there = [&](const std::string& volume) {
    const VolumeCopy* copy = copy_on(view.ledger, volume, instance);
    return copy != nullptr && !copy->is_lost();
  };
  if (std::ranges::none_of(job.step().volumes, is_there))
    return Failure{instance + " is gone, with what the services have written there"};
  const int64_t waited = view.now - job.since;
  for (const ServiceView& each : services) {
    const bool runs = each.desired > 0 && each.running >= each.desired;
    if (!job.awaited.contains(each.name) || (runs && view.now - whole_seconds(each.started) >= kSteadySeconds))
      continue;
    // Only the node can tell what was written there.
    if (!view.is_ready(instance) || waited < (runs || each.why.empty() ? kRestartTimeoutSeconds : kRestartGraceSeconds))
      return false;
    return Failure{
        fmt::format("{} does not start on {}{}{}", each.name, instance, each.why.empty() ? "" : ": ", each.why)};
  }
  return true;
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
