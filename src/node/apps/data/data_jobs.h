// The life of a job on an application's data: when it begins, what follows each step, and what follows a failure. These
// are pure functions; node/apps/data/data_keeper.h takes the steps. What only one kind of job does is in its own file:
// see node/apps/data/job_kind.h.
//
// An application has one job at a time. The book is stored before each step, and each step can be repeated, so a new
// leader goes on where the last one was.
#pragma once

#include <map>
#include <set>
#include <string>

#include "app/backups/restic.h"
#include "node/apps/data/data_view.h"
#include "node/apps/data/job_stops.h"
#include "records/apps/runs.h"

namespace terrace::node {

// What a step has found out.
struct StepResult {
  std::string snapshot = {};
  uint64_t bytes = 0;
  uint64_t since = 0;  // see DataJob::copied_since
  uint64_t pause = 0;
  std::string key = {};
  bool is_sealed = false;
  std::string identity = {};  // of the dumped database
  std::vector<std::string> warnings = {};
  bool has_snapshots = false;  // see BackupPart
  bool lacks_snapshot = false;
  bool is_in_time = false;           // the node was paused at DataJob::moment
  std::set<std::string> files = {};  // the bind mounts that are no folders, by their names in the snapshot
};

// What a failed step has done. With kNotBegun, its failure says nothing about the data either.
enum class StepEffect : uint8_t { kNone, kUnknown, kPartial, kNotBegun };

using DataRequests = std::map<std::string, DataRequest>;  // by ID

// Returns whether a job needs the application's data or its backups. Two such jobs never run at once.
bool concerns(const DataRequest& request, const std::string& app);

// Returns null if the application has none.
const DataJob* active_job(const DataBook& book, const std::string& app);

// Begins the jobs that are due, and the requested ones in their order. The `deferred` ones wait for a deploy or a run.
// Forgets what is over.
void begin_jobs(const DataView& view, const DataRequests& requests, DataBook& book,
                const std::set<std::string>& deferred = {});

// Withdraws a request, or lets a job give up once its step has stopped, unless why_final() says otherwise.
void cancel_job(const DataView& view, const DataRequests& requests, DataBook& book, const std::string& id,
                const std::string& who);
// Returns sentences about what happens next if an active job can't be cancelled any more.
std::string why_final(const DataJob& job);

// `job` is one of the book's. It stays at its step while no node is ready for the next ones. After either call, a job
// that is being cancelled only cleans up.
void finish_step(const DataView& view, DataBook& book, DataJob& job, const StepResult& result);
// `why` is a sentence without its capital and its period.
void fail_step(const DataView& view, DataBook& book, DataJob& job, const std::string& why,
               StepEffect effect = StepEffect::kNone);
// Remembers a run whose exit code was seen, so that later runs may remove its lock.
void note_dead_run(DataBook& book, const Run& run);

// Returns whether the application's deploy lets the job hold it. The undo of a restore does not wait for the tasks.
bool may_hold(const DataView& view, const DataBook& book, const DataJob& job);

// Returns whether the job keeps services stopped that would run again if it gave up. It then repeats no step.
bool can_end_outage(const DataJob& job);

// Returns the run of the job's present step.
Run run_of(const DataJob& job);
// Returns the job as it is, and as it will be at each later step whose run begins now: a backup's nodes save together.
std::vector<DataJob> at_running_steps(const DataJob& job);
// Returns whether the present step, a run, may begin. Fails if its node is not worth waiting for.
Result<bool> may_run(const DataView& view, const DataJob& job);
// Returns whether the services of a move run again. Fails if they will not.
Result<bool> have_started(const DataView& view, const DataJob& job, const std::vector<ServiceView>& services);

// Returns what the job is doing, with the reason for which it waits or repeats its step.
std::string progress_text(const DataJob& job);

}  // namespace terrace::node
