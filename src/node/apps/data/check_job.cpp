// A check reads the backups, and loads the dump of one into a scratch database.
#include "base/try.h"
#include "node/apps/data/backup_schedule.h"
#include "node/apps/data/job_kind.h"

namespace terrace::node {

namespace {

// Returns whether the failure of the present step leaves open if a restore would work.
bool leaves_untried(const DataJob& job, StepEffect effect) {
  const DataStep::Kind kind = job.step().kind;
  if (kind == DataStep::kFetchDump || kind == DataStep::kTrial)
    return effect == StepEffect::kNotBegun || effect == StepEffect::kUnknown;
  return kind == DataStep::kOpenTrial || (kind == DataStep::kCloseTrial && !job.untried.empty());
}

struct CheckJob : JobKind {
  Result<DataSteps> next(const DataView& view, BackupState& state, DataJob& job) const override {
    if (view.backups == nullptr) return Failure{std::string("the backups can't be listed")};
    const AppBackup* tried = backup_to_try(own_backups(view, job.request.app, state));
    if (tried == nullptr) return DataSteps();
    const Place place = TRY(any_node(view));
    job.request.source = *tried;
    DataSteps steps = {{DataStep::kCheck, place}};
    if (const std::optional<BackupPart>& dump = tried->database; dump && view.has_database(tried->app)) {
      steps.insert(steps.end(), {{DataStep::kFetchDump, place, {}, dump->snapshot},
                                 {DataStep::kOpenTrial},
                                 {DataStep::kTrial, place},
                                 {DataStep::kCloseTrial},
                                 {DataStep::kDiscard, place}});
    } else if (dump) {
      add_sentence(job.untried, job, "the application no longer has a database");
    }
    return steps;
  }

  DataSteps undo(const DataView&, const DataJob& job) const override {
    if (job.step().kind != DataStep::kOpenTrial && job.step().kind != DataStep::kTrial) return {};
    return {{DataStep::kCloseTrial}};
  }

  void note(const DataView& view, BackupState& state, DataJob& job, const StepResult& result) const override {
    JobKind::note(view, state, job, result);
    if (job.step().kind == DataStep::kCheck) ++state.checks;
  }

  bool note_failure(DataJob& job, const std::string& why, StepEffect effect) const override {
    add_sentence(leaves_untried(job, effect) ? job.untried : job.error, job, why);
    if (job.step().kind == DataStep::kTrial && !job.error.empty())
      add_sentence(job.error, job,
                   "a restore would fail, too. Fix the cause in the database, take a backup, and check again");
    return false;
  }

  void note_end(BackupState& state, const DataJob& job) const override {
    if (job.cancelled_by.empty()) return note_outcome(state.check, job);
    state.check.time = job.since;  // a failure would say that the backups are damaged
  }
};

}  // namespace

const JobKind& check_job() {
  static const CheckJob kJob;
  return kJob;
}

}  // namespace terrace::node
