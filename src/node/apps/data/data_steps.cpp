// The single steps of the DataKeeper.
#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "base/try.h"
#include "docker/placement.h"
#include "node/apps/data/data_keeper.h"
#include "node/apps/data/data_plans.h"
#include "node/apps/data/database_drop.h"
#include "node/apps/data/ledger_changes.h"
#include "node/apps/data/restore_deploys.h"
#include "node/apps/data/run_result.h"
#include "node/apps/data/sealed_passwords.h"
#include "node/apps/data/step_rules.h"
#include "node/apps/deploy/deployment.h"
#include "node/apps/runs/unfinished_runs.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

using StepProgress = Result<std::optional<StepResult>>;

constexpr int64_t kStepWaitSeconds = 1500;  // longer than a deploy and its rollback

StepProgress done_if(bool is_done) {
  return is_done ? std::optional(StepResult()) : std::nullopt;
}

StepProgress wait_for(bool is_done, int64_t waited, const std::string& otherwise) {
  if (!is_done && waited >= kStepWaitSeconds) return Failure{otherwise};
  return done_if(is_done);
}

Failure<Error> try_again(const Error& error) {
  return fail_with(Error::kConflict, error.message);
}

Task<void> store_outcome(std::shared_ptr<StepProgress> outcome, Task<Result<StepResult>> work,
                         std::function<void()> hurry) {
  const Result<StepResult> result = co_await catch_exceptions(std::move(work));
  *outcome = result.ok() ? StepProgress(std::optional(*result)) : StepProgress(Failure{result.error().message});
  hurry();
}

}  // namespace

DataKeeper::Progress DataKeeper::in_background(const DataJob& job,
                                               const std::function<Task<Result<StepResult>>()>& work) {
  std::shared_ptr<Progress>& outcome = background_[run_of(job).id];
  if (!outcome) {
    outcome = std::make_shared<Progress>(done_if(false));
    parts_.tasks.add(store_outcome(outcome, work(), parts_.hurry));
  }
  return *outcome;
}

Task<Result<StepResult>> DataKeeper::prepare(std::string app, std::string bucket, bool checks) {
  // A restore may have copied backups from another bucket.
  const Status<> listed = co_await index_.read(bucket);
  if (!listed.ok() && listed.error().code == Error::kNotFound)
    co_return Failure{fmt::format("the bucket {} does not exist. Run \"terrace up backups\"", bucket)};
  if (!listed.ok()) co_return Failure{listed.error()};
  const Result<BackupKey> key = co_await ensure_backup_key(parts_.client, parts_.random, parts_.settings.cluster);
  if (!key.ok()) co_return Failure{key.error()};
  BucketStore store(parts_.client, bucket);
  const Result<bool> is_sealed =
      co_await seal_backup_password(parts_.client, parts_.random, store, parts_.settings.cluster, app, *key);
  if (!is_sealed.ok()) co_return Failure{is_sealed.error()};
  StepResult result{.key = key->id(), .is_sealed = *is_sealed};
  if (!checks) co_return result;
  const Result<std::vector<std::string>> unread = co_await check_backup_objects(store, app, *key);
  if (!unread.ok()) co_return Failure{sentences_of(unread.error())};
  if (!unread->empty())
    result.warnings.push_back(fmt::format(
        "These backups were not read, because the cluster's present key has not made them: {}.", joined(*unread)));
  co_return result;
}

Task<Result<StepResult>> DataKeeper::record(AppBackup backup, std::string bucket) {
  const std::string& cluster = backup.cluster = parts_.settings.cluster;
  const AppRecord* current = parts_.observed.record(backup.app);
  const AppRecord record = current == nullptr ? AppRecord() : *current;
  // A removed application has only its last request.
  if (backup.version.empty() && parts_.desired.apps().contains(backup.app))
    backup.version = parts_.desired.apps().at(backup.app).accepted.version;
  const Variables variables = platform_variables(parts_.settings, parts_.stacks.settings().find(backup.app));
  const Result<BackedUpApp> app =
      co_await read_deployed_app(parts_.client, parts_.store, cluster, backup.app, backup.version, record, variables);
  if (!app.ok()) co_return Failure{app.error()};
  const Result<std::optional<std::string>> found =
      co_await find_backup_password(parts_.client, cluster, backup.app, backup.key);
  if (!found.ok()) co_return Failure{found.error()};
  const std::optional<std::string>& password = *found;
  if (!password) co_return Failure{std::string("the cluster's key has changed during the backup")};
  BucketStore store(parts_.client, bucket);
  StepResult result;
  for (const std::string& key : app->missing_secrets)
    result.warnings.push_back(
        backup.warnings.emplace_back("The secret " + key + " is not saved: its parameter is gone."));
  CO_TRY(co_await record_backup(store, parts_.random, backup, *app, *password));
  (void)co_await index_.read(bucket);  // or else within a minute
  co_return result;
}

Task<Result<StepResult>> DataKeeper::expire(std::string app, std::set<std::string> ids, std::string bucket) {
  BucketStore store(parts_.client, bucket);
  ids.erase(kDraftTag);
  CO_TRY(co_await delete_backups(store, app, ids));
  CO_TRY(co_await index_.read(bucket));
  co_return StepResult();
}

DataKeeper::Progress DataKeeper::follow_run(const DataJob& job) {
  const Run* run = booked_run(job);
  if (!TRY(has_result(view(), job, run))) return done_if(false);
  if (job.step().kind == DataStep::kPull && has_pulled(*run)) return done_if(true);
  const ReadyNodes ready = [this] { return ready_node_ids(parts_.observed.docker().nodes); };
  return in_background(job, [&] { return fetch_run_result(parts_.loop, parts_.docker, job.step(), *run, ready); });
}

DataKeeper::Progress DataKeeper::hold(DataJob& job, bool is_deploying) const {
  const std::string& app = job.request.app;
  const int64_t waited = view().now - job.since;
  if (!job.holds) {
    job.holds = !is_deploying && may_hold(view(), book_.value(), job);
    return wait_for(false, job.holds ? 0 : waited, "a deploy of the application has not ended");
  }
  const std::vector<const Run*> runs = unfinished_runs(parts_.runs.book(), parts_.observed.docker());
  const auto own = std::ranges::find(runs, app, &Run::app);
  if (own != runs.end()) return wait_for(false, waited, pending_run(**own).title() + " has not ended");
  return wait_for(!view().has_running_job(app), waited, "a service in the mode replicated-job has not ended");
}

Task<DataKeeper::Progress> DataKeeper::change_ledger(DataJob job) {
  const Status<> written = co_await parts_.volumes.store(ledger_after_step(view(), job));
  if (!written.ok()) co_return try_again(written.error());
  co_return done_if(true);
}

Task<DataKeeper::Progress> DataKeeper::change_request(DataJob job) {
  const std::string& app = job.request.app;
  if (parts_.desired.unreadable().contains(app)) co_return Failure{parts_.desired.unreadable().at(app).message};
  const Result<DeployProgress> progress = follow_deploy(view(), job, parts_.desired.changes_of(app));
  if (progress.ok() && !progress->request) co_return done_if(progress->is_done);
  // Also after a removal: the next deploy gets the restored data.
  if (job.step().kind == DataStep::kRedeploy && holds_app(job, parts_.desired.find(app))) {
    const Status<> undone = co_await parts_.runs.undo_migrations(app);
    if (!undone.ok()) co_return try_again(undone.error());
  }
  if (!progress.ok()) co_return Failure{progress.error()};
  const Status<> written = co_await parts_.desired.write(app, progress->request.value_or(AppChanges()));
  if (!written.ok()) co_return try_again(written.error());
  co_return done_if(false);
}

Task<DataKeeper::Progress> DataKeeper::drop_database(DataJob job) {
  constexpr int64_t kRetrySeconds = 15;
  const std::string& app = job.request.app;
  if (job.attempt > 0 && view().now - job.since < kRetrySeconds) co_return done_if(false);
  Progress dropped = in_background(job, [&] {
    return drop_app_database(parts_.client, parts_.processes, parts_.settings, parts_.docker_socket, app);
  });
  if (!dropped.ok() || !*dropped) co_return dropped;
  const Status<> undone = co_await parts_.runs.undo_migrations(app);
  if (!undone.ok()) co_return try_again(undone.error());
  co_return dropped;
}

// Returns whether nothing is left of the present step of a job that is being cancelled.
bool DataKeeper::has_stopped(const DataJob& job) const {
  if (rules_of(job.step()).if_cancelled == StepRules::kAfter) return false;
  if (!job.step().is_run()) return true;
  return std::ranges::all_of(at_running_steps(job), [&](const DataJob& each) {
    const Run* run = booked_run(each);
    return run == nullptr || (!run->is_active() && !live_runs(parts_.observed.docker()).contains(run->name()));
  });
}

Task<DataKeeper::Progress> DataKeeper::take_step(DataJob& job, bool is_deploying) {
  const DataStep& step = job.step();
  const std::string& app = job.request.app;
  const int64_t waited = view().now - job.since;
  const std::string bucket = parts_.stacks.settings().backups.value_or(BackupSettings()).bucket;
  if (job.is_cancelling && has_stopped(job)) co_return Failure{std::string("it was cancelled")};
  if (step.is_run()) co_return job.is_cancelling ? done_if(false) : follow_run(job);
  switch (step.kind) {
    case DataStep::kPrepare:
      if (job.request.kind == DataJobKind::kBackup && !view().is_settled(app))
        co_return wait_for(false, waited, "a deploy of the application has not ended");
      co_return in_background(job, [&] { return prepare(app, bucket, job.request.kind == DataJobKind::kCheck); });
    case DataStep::kRecord:
      co_return in_background(job, [&] { return record(job.backup, bucket); });
    case DataStep::kExpire:
      co_return in_background(job, [&] { return expire(app, book_.value().apps.at(app).doomed, bucket); });
    case DataStep::kOpenTrial:
      co_return in_background(job, [&] { return scratch_.create(job); });
    case DataStep::kCloseTrial:
      co_return in_background(job, [&] { return scratch_.drop(app); });
    case DataStep::kDrop:
      co_return co_await drop_database(job);
    case DataStep::kHold:
      co_return hold(job, is_deploying);
    case DataStep::kStop:
      co_return wait_for(are_tasks_stopped(view(), job), waited - whole_seconds(time_to_stop(view(), job)),
                         "the application's tasks have not stopped");
    case DataStep::kSwitch:
    case DataStep::kRelease:
      co_return co_await change_ledger(job);
    case DataStep::kCreate:
    case DataStep::kRedeploy:
    case DataStep::kRemove:
      co_return co_await change_request(job);
    case DataStep::kStart: {
      const Result<bool> started = have_started(view(), job, parts_.observed.services(app));
      co_return started.ok() ? done_if(*started) : Failure{started.error()};
    }
    default:
      co_return Failure{std::string("the agent of the swarm's leader is too old for its next step")};
  }
}

}  // namespace terrace::node
