// A restore fetches everything, stops the tasks, saves the present data, and then replaces it.
#include <algorithm>
#include <utility>

#include "base/try.h"
#include "node/apps/data/job_kind.h"

namespace terrace::node {

namespace {

std::set<std::string> replaced_parts(const DataSteps& steps) {
  std::set<std::string> parts;
  for (const DataStep& step : steps) {
    if (step.kind == DataStep::kSwap) parts.insert(step.volumes.begin(), step.volumes.end());
    if (step.kind == DataStep::kLoad) parts.insert(kDatabasePart);
  }
  return parts;
}

// Only the server can tell whether a load that was stopped has committed.
void ask_for_rollback(const DataView& view, DataBook& book, DataJob& job) {
  job.is_cancelling = false;
  const DataStep load = job.step();
  job.steps.insert(job.steps.begin() + static_cast<std::ptrdiff_t>(job.next) + 1,
                   {{DataStep::kEndLoad, load.place}, load});
  go_on(view, book, job);
}

// The cancel has come too late, or nobody can tell.
void repeat_load(const DataView& view, DataBook& book, DataJob& job, const std::string& why) {
  job.cancelled_by.clear();
  go_on(view, book, job);
  job.attempt = 1;
  job.obstacle = why;
}

struct RestoreJob : JobKind {
  Result<DataSteps> next(const DataView& view, BackupState& state, DataJob& job) const override {
    if (job.step().kind == DataStep::kPrepare) {
      if (view.is_deployed(job.request.app) || job.request.first.version.empty()) return DataSteps{{DataStep::kHold}};
      return DataSteps{{DataStep::kCreate}, {DataStep::kHold}};
    }
    DataSteps steps = TRY(plan_restore(view, job.request));
    if (std::ranges::count(steps, DataStep::kRecord, &DataStep::kind) == 0) return steps;
    name_backup(view, state, job);
    job.backup.kind = BackupKind::kBeforeRestore;
    job.backup.replaced = replaced_parts(steps);
    return steps;
  }

  DataSteps undo(const DataView& view, const DataJob& job) const override {
    DataSteps steps = backup_job().undo(view, job);
    // The ledger has the other nodes' copies already, so they must get their files.
    for (size_t i = job.next + 1; i < job.steps.size() && job.step().kind == DataStep::kSwap; ++i) {
      if (job.steps[i].kind == DataStep::kSwap) steps.push_back(job.steps[i]);
    }
    if (has_begun(job, DataStep::kCreate) && !job.has_replaced) steps.push_back({DataStep::kRemove});
    return steps;
  }

  std::string why_final(const DataJob& job) const override {
    const DataStep::Kind kind = job.step().kind;
    const std::string undo = job.is_recorded ? " The earlier data is in the backup " + job.backup.id + "." : "";
    if (kind == DataStep::kRedeploy)
      return "The data is in place, and the tasks are starting. A deploy or a restore may follow now." + undo;
    if (kind == DataStep::kEndLoad || (kind == DataStep::kLoad && job.attempt == 0))
      return "";  // it is one transaction
    if (!job.has_replaced && !has_begun(job, DataStep::kSwitch)) return "";
    return "It has begun to replace the data. It puts the rest in place, and then starts the tasks." + undo;
  }

  void note(const DataView& view, BackupState& state, DataJob& job, const StepResult& result) const override {
    note_saved(view, state, job, result);
    if (job.step().kind == DataStep::kEndLoad) {
      job.has_replaced = false;
      job.is_cancelling = true;
    } else if (job.step().kind == DataStep::kLoad) {
      JobKind::note(view, state, job, result);  // the warnings of the backup before it are not about the restore
      if (std::exchange(job.is_cancelling, false)) job.cancelled_by.clear();
    }
  }

  bool recover(const DataView& view, DataBook& book, DataJob& job, const std::string& why,
               StepEffect effect) const override {
    const DataStep::Kind kind = job.step().kind;
    if (kind == DataStep::kLoad && job.is_cancelling) {
      ask_for_rollback(view, book, job);
      return true;
    }
    if (kind == DataStep::kEndLoad && !job.is_cancelling) {
      repeat_load(view, book, job, why);
      return true;
    }
    const bool is_rolled_back = effect != StepEffect::kUnknown && effect != StepEffect::kPartial && job.attempt == 0;
    if (kind == DataStep::kLoad && is_rolled_back) job.has_replaced = false;
    return false;
  }
};

}  // namespace

const JobKind& restore_job() {
  static const RestoreJob kJob;
  return kJob;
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

}  // namespace terrace::node
