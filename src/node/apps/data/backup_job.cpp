// A backup saves what it can, and says what is missing.
#include <algorithm>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/copies.h"
#include "app/volumes/folders.h"
#include "base/try.h"
#include "node/apps/data/job_kind.h"

namespace terrace::node {

namespace {

constexpr int64_t kMomentDelaySeconds = 15;  // for all nodes of a backup to start their runs

bool handles_dump(const DataStep& step) {
  return step.kind == DataStep::kDump || step.kind == DataStep::kSaveDump;
}

BackupPart saved_part(const DataView& view, const DataJob& job, const StepResult& result) {
  const DataStep& step = job.step();
  BackupPart part{result.snapshot, result.bytes, step.place.name, step.volumes, result.pause};
  part.has_snapshots = result.has_snapshots;
  std::erase_if(part.volumes, [&](const std::string& each) { return result.files.contains(name_in_snapshot(each)); });
  for (const std::string& volume : part.volumes) {
    const VolumeCopy* copy = own_copy(view.ledger, job.request.app, volume, step.place);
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
  if (std::ranges::count(job.steps, DataStep::kWarmUp, &DataStep::kind) == 0) return;
  const DataStep& step = job.step();
  if (result.lacks_snapshot)
    job.warnings.push_back(fmt::format("{} took no snapshot, so its tasks were paused for up to {} seconds.",
                                       step.place.name, result.pause));
  if (result.is_in_time) return;
  job.warnings.push_back(job.backup.warnings.emplace_back(
      fmt::format("{} did not pause together with the other nodes, so this backup has {} from another moment.",
                  step.place.name, fmt::join(step.volumes, ", "))));
}

struct BackupJob : JobKind {
  Result<DataSteps> next(const DataView& view, BackupState& state, DataJob& job) const override {
    const std::set<std::string> lost = view.lost_volumes(job.request.app);
    const std::string why = fmt::format("the lost data of {} must be restored first", fmt::join(lost, ", "));
    // As after "terrace down": what it has now is not its data.
    if (!lost.empty() && !view.is_deployed(job.request.app)) return Failure{why};
    DataSteps steps = TRY(plan_backup(view, job.request.app, true));
    if (!lost.empty()) add_sentence(job.error, job, why);
    job.backup.missing = lost;
    name_backup(view, state, job);
    return steps;
  }

  DataSteps undo(const DataView&, const DataJob& job) const override {
    if (!job.is_cancelling || !handles_dump(job.step())) return {};
    return {{DataStep::kDiscard, job.step().place}};
  }

  std::string why_final(const DataJob& job) const override {
    return job.step().kind == DataStep::kRecord ? "It has saved all data, and ends now." : "";
  }

  void note(const DataView& view, BackupState& state, DataJob& job, const StepResult& result) const override {
    note_saved(view, state, job, result);
    JobKind::note(view, state, job, result);
  }

  // It goes on without the part whose step has failed.
  bool note_failure(DataJob& job, const std::string& why, StepEffect) const override {
    add_sentence(job.error, job, why);
    const DataStep& step = job.step();
    if (!handles_dump(step) && step.kind != DataStep::kSave) return false;
    job.backup.missing.insert(step.volumes.begin(), step.volumes.end());
    if (handles_dump(step)) {
      job.backup.missing.insert(kDatabasePart);
      job.backup.database.reset();
    }
    if (step.kind == DataStep::kDump) ++job.next;  // there is no dump to save
    return true;
  }

  void note_end(BackupState& state, const DataJob& job) const override {
    state.is_partial = job.is_recorded && job.backup.is_partial();
    note_outcome(state.backup, job);
  }
};

}  // namespace

const JobKind& backup_job() {
  static const BackupJob kJob;
  return kJob;
}

void name_backup(const DataView& view, BackupState& state, DataJob& job) {
  AppBackup& backup = job.backup;
  backup.id = fmt::format("{:%Y%m%d-%H%M%S}-{}", fmt::gmtime(view.now), job.id.substr(0, 4));
  backup.app = job.request.app;
  backup.time = view.now;
  backup.kind = job.is_automatic ? BackupKind::kScheduled : BackupKind::kManual;
  if (view.records.contains(backup.app)) backup.version = view.records.at(backup.app).target.version;
  if (const ListedApp* listed = view.stacks.find(backup.app)) backup.images = listed->repository;
  backup.key = state.key;
  backup.gaps = view.unsaved_folders(backup.app);
  state.doomed.insert(backup.id);  // until it is recorded
}

void note_saved(const DataView& view, BackupState& state, DataJob& job, const StepResult& result) {
  const DataStep& step = job.step();
  if (step.kind == DataStep::kWarmUp) job.moment = view.now + kMomentDelaySeconds;
  if (step.kind == DataStep::kSave) {
    const BackupPart& part = job.backup.parts.emplace_back(saved_part(view, job, result));
    std::ranges::set_difference(step.volumes, part.volumes, std::inserter(job.backup.gaps, job.backup.gaps.end()));
    warn_of_moment(job, result);
  }
  if (step.kind == DataStep::kDump) {
    job.backup.database = {.snapshot = "", .identity = result.identity};
    job.backup.warnings = result.warnings;
  }
  if (step.kind == DataStep::kSaveDump)
    job.backup.database = {.snapshot = result.snapshot,
                           .bytes = result.bytes,
                           .identity = job.backup.database.value_or(BackupPart()).identity};
  if (step.kind == DataStep::kRecord) {
    job.is_recorded = true;
    state.doomed.erase(job.backup.id);
    if (job.backup.kind != BackupKind::kBeforeRestore) state.covered = job.backup.time;
  }
}

std::vector<DataJob> at_running_steps(const DataJob& job) {
  std::vector<DataJob> all = {job};
  if (job.moment == 0 || job.step().kind != DataStep::kSave) return all;
  for (size_t i = job.next + 1; i < job.steps.size() && job.steps[i].kind == DataStep::kSave; ++i) {
    all.push_back(job);
    all.back().next = i;
    all.back().attempt = 0;
  }
  return all;
}

}  // namespace terrace::node
