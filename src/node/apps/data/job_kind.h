// What differs between the kinds of job. Each has its own file, such as move_job.cpp. data_jobs.cpp asks them.
#pragma once

#include <string>

#include "node/apps/data/data_jobs.h"
#include "node/apps/data/data_plans.h"

namespace terrace::node {

class JobKind {
 public:
  virtual ~JobKind() = default;

  // Returns the steps that follow a kPrepare or a kHold.
  virtual Result<DataSteps> next(const DataView& view, BackupState& state, DataJob& job) const = 0;
  // Returns the steps that replace the rest of a job that gives up. The fetched files are discarded after them.
  virtual DataSteps undo(const DataView&, const DataJob&) const { return {}; }
  // Returns what happens next if it is too late for a cancel.
  virtual std::string why_final(const DataJob&) const { return ""; }
  // Keeps what the present step has found out.
  virtual void note(const DataView& view, BackupState& state, DataJob& job, const StepResult& result) const;
  // Sees each failure first. Returns whether it has dealt with it.
  virtual bool recover(const DataView&, DataBook&, DataJob&, const std::string&, StepEffect) const { return false; }
  // Keeps the failure of a step that is not repeated. Returns whether the job goes on.
  virtual bool note_failure(DataJob& job, const std::string& why, StepEffect effect) const;
  // Keeps the outcome for the schedule. A requested job that was cancelled has none.
  virtual void note_end(BackupState&, const DataJob&) const {}
};

const JobKind& backup_job();
const JobKind& restore_job();
const JobKind& move_job();
const JobKind& check_job();
const JobKind& prune_job();
const JobKind& deletion_job();
const JobKind& purge_job();

// From data_jobs.cpp.
void add_sentence(std::string& text, const DataJob& job, std::string why);
void note_outcome(DataOutcome& outcome, const DataJob& job);
bool has_begun(const DataJob& job, DataStep::Kind kind);
void go_on(const DataView& view, DataBook& book, DataJob& job);

// From backup_job.cpp, also for the backup before a restore.
void name_backup(const DataView& view, BackupState& state, DataJob& job);
void note_saved(const DataView& view, BackupState& state, DataJob& job, const StepResult& result);

}  // namespace terrace::node
