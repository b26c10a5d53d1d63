// `terrace apps remove -delete-data`: a last backup, and then the deletion of the data that the operator has seen
// listed.
#include <algorithm>

#include <fmt/format.h>

#include "app/volumes/users.h"
#include "base/try.h"
#include "node/apps/data/job_kind.h"

namespace terrace::node {

namespace {

// It erases only the files that the backup has. The other copies are lost or empty.
Result<DataSteps> plan_erasure(const DataView& view, const DataRequest& request) {
  PlacedVolumes erased, released;
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (!request.scope.only.contains(copy.name) || !is_named_volume(copy.name) || !copy.belongs_to(copy.app)) continue;
    if (copy.app != request.app || view.is_tied(copy))
      return Failure{fmt::format("another application has begun to use {}", copy.name)};
    if (view.is_saved(copy)) erased[copy.place].insert(copy.name);
    released[copy.place].insert(copy.name);
  }
  DataSteps steps;
  for (const auto& [place, volumes] : released) {
    if (erased.contains(place)) {
      TRY(require_ready(view, place, volumes));
      steps.push_back({DataStep::kErase, place, erased.at(place)});
    }
    steps.push_back({DataStep::kRelease, place, volumes});
  }
  return steps;
}

struct PurgeJob : JobKind {
  Result<DataSteps> next(const DataView& view, BackupState& state, DataJob& job) const override {
    if (job.step().kind == DataStep::kPrepare) return DataSteps{{DataStep::kHold}};
    const std::string& app = job.request.app;
    if (view.records.contains(app) || !view.services_of(app).empty()) return Failure{app + " has been deployed again"};
    DataSteps steps = TRY(plan_backup(view, app, false));
    if (job.request.scope.only.contains(kDatabasePart)) {
      if (!view.has_database(app))
        return Failure{app + " no longer has \"database = true\", so no backup can have its database"};
      steps.push_back({DataStep::kDrop});
    } else {
      std::erase_if(
          steps, [](const DataStep& each) { return each.kind == DataStep::kDump || each.kind == DataStep::kSaveDump; });
    }
    std::ranges::move(TRY(plan_erasure(view, job.request)), std::back_inserter(steps));
    name_backup(view, state, job);
    return steps;
  }

  DataSteps undo(const DataView& view, const DataJob& job) const override { return backup_job().undo(view, job); }

  std::string why_final(const DataJob& job) const override {
    return has_begun(job, DataStep::kRecord) ? "It has taken the last backup, and deletes the data." : "";
  }

  void note(const DataView& view, BackupState& state, DataJob& job, const StepResult& result) const override {
    backup_job().note(view, state, job, result);
    // Before the drop, so that no rotation creates the database again.
    if (job.step().kind == DataStep::kRecord && job.request.scope.only.contains(kDatabasePart)) state.is_dropped = true;
  }
};

}  // namespace

const JobKind& purge_job() {
  static const PurgeJob kJob;
  return kJob;
}

}  // namespace terrace::node
