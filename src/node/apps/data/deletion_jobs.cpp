// The jobs that delete: expired backups, and a volume's copies.
#include "base/try.h"
#include "node/apps/data/backup_schedule.h"
#include "node/apps/data/job_kind.h"

namespace terrace::node {

namespace {

struct PruneJob : JobKind {
  Result<DataSteps> next(const DataView& view, BackupState& state, DataJob& job) const override {
    state.doomed.merge(expired_backups(view, job.request.app, state));
    return DataSteps{{DataStep::kExpire}, {DataStep::kForget, TRY(any_node(view))}};
  }

  void note(const DataView& view, BackupState& state, DataJob& job, const StepResult& result) const override {
    JobKind::note(view, state, job, result);
    if (job.step().kind == DataStep::kForget) state.doomed.clear();
  }

  void note_end(BackupState& state, const DataJob& job) const override { note_outcome(state.prune, job); }
};

struct DeletionJob : JobKind {
  Result<DataSteps> next(const DataView& view, BackupState&, DataJob& job) const override {
    return plan_deletion(view, job.request);
  }

  std::string why_final(const DataJob& job) const override {
    if (job.step().kind != DataStep::kErase && job.step().kind != DataStep::kRelease) return "";
    return "It has begun to delete the files, and deletes the rest.";
  }
};

}  // namespace

const JobKind& prune_job() {
  static const PruneJob kJob;
  return kJob;
}

const JobKind& deletion_job() {
  static const DeletionJob kJob;
  return kJob;
}

}  // namespace terrace::node
