// Jobs on the applications' data: the requests of `terrace apps` and `terrace roll`, and the swarm leader's book. Times
// are seconds since 1970.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records/cluster/history.h"
#include "records/data/backups.h"
#include "records/data/data_report.h"
#include "records/data/volumes.h"

namespace terrace::inline records {

// A copy of a volume in a backup, and where a restore puts it.
struct RestoredCopy {
  std::string source;  // its name in the backup
  std::string snapshot;
  std::string name;     // in the restored application
  std::string id;       // of the copy that it replaces, or that it becomes
  uint64_t number = 1;  // of that copy
  bool is_new = false;  // it replaces none
  bool operator==(const RestoredCopy&) const = default;
};

// An operator's dump or folder, which a restore takes in place of a backup. It is at the root of its snapshot.
struct ImportedData {
  std::string owner = {};      // "UID:GID"; empty for that of the volume's own folder
  bool keeps_owners = false;   // `owner` is only for that folder
  std::string file_mode = {};  // these two are octal; empty keeps the modes
  std::string folder_mode = {};
  bool operator==(const ImportedData&) const = default;
};

struct DataRequest {
  DataJobKind kind = DataJobKind::kOther;
  std::string app;
  int64_t time = 0;
  std::string instance = {};             // a move: whose volumes
  std::set<std::string> avoided = {};    // a move: its last choice of targets
  std::set<std::string> forbidden = {};  // a move: never its targets
  std::string volume = {};               // a deletion; for a move, only this volume's group
  std::optional<AppBackup> source = {};  // a restore; the backup that a check tries
  bool skips_backup = false;             // a restore
  // A restore of an application that is not deployed: its version without tasks, and the scales that it gets at the
  // end.
  AppTarget first = {};
  Scales scales = {};
  Origin origin = {};
  std::string target = {};  // a move: its only choice
  // These two are what the operator's question has listed. Jobs stored before 0.4.0 may lack them.
  std::set<std::string> instances = {};                  // a deletion: whose copies
  std::optional<std::vector<RestoredCopy>> copies = {};  // a restore
  RestoreScope scope = {};                    // `source` and `copies` have nothing else. A purge deletes `only`
  std::optional<ImportedData> imported = {};  // then `source` is no backup
  int64_t sent = 0;                           // `time` in milliseconds
  bool operator==(const DataRequest&) const = default;
};

struct DataStep {
  enum Kind : uint8_t {
    // The swarm leader takes these itself.
    kPrepare,     // finds the key, and seals the password
    kCreate,      // deploys a new application without tasks
    kHold,        // keeps deploys and runs from beginning, and waits for the present ones
    kStop,        // waits until DataJob::stopped have no tasks
    kRecord,      // stores the backup's own objects
    kSwitch,      // tells the ledger that the volumes are in `place`
    kRelease,     // tells the ledger that the volumes in `place` are erased or given up
    kStart,       // waits for the services after a move
    kRedeploy,    // deploys with migrations
    kRemove,      // undoes kCreate
    kExpire,      // deletes the objects of doomed backups
    kOpenTrial,   // creates the scratch database of a trial restore, and its login
    kCloseTrial,  // drops both
    kDrop,        // deletes the application's database, its logins and its URL
    // Each of these is a run on the node that has `place`.
    kPull,
    kClaim,    // fails if the volumes have files
    kConnect,  // fails if the database can't take the fetched dump
    kDump,
    kSaveDump,
    kWarmUp,  // for a kSave that must pause together with others
    kSave,
    kCopyOut,
    kCopyIn,
    kFetch,  // into a folder inside each volume
    kFetchDump,
    kLoad,
    kEndLoad,  // after a cancel; fails unless PostgreSQL has rolled the load back
    kTrial,    // loads the dump into the scratch database
    kSwap,     // replaces the files of each volume by those in that folder
    kDiscard,  // deletes that folder, and the dump
    kErase,
    kCheck,
    kForget,
    kOther,  // written by a later version
  };
  Kind kind = kOther;
  Place place = {};
  std::set<std::string> volumes = {};
  std::string snapshot = {};              // that it fetches
  std::string service = {};               // whose image it pulls
  std::vector<RestoredCopy> copies = {};  // of `volumes`, in a restore
  bool operator==(const DataStep&) const = default;

  bool is_run() const { return kind >= kPull && kind < kOther; }
};
std::string to_string(DataStep::Kind kind);  // "copy-out"

struct DataJob {
  std::string id;
  DataRequest request;
  bool is_automatic = false;
  DataJobState state = DataJobState::kActive;
  std::vector<DataStep> steps = {};
  uint64_t next = 0;          // the index of the present step
  uint64_t attempt = 0;       // of that step
  int64_t since = 0;          // the start of that attempt, or the job's end
  std::string obstacle = {};  // why the last attempt must be repeated
  std::string error = {};
  bool holds = false;                      // no deploy or run of the application begins
  std::set<std::string> stopped = {};      // these services get no replicas
  std::set<std::string> awaited = {};      // those of them that ran before
  bool has_replaced = false;               // a restore has changed the application's data
  bool is_half_restored = false;           // it has ended without the rest. The next restore or deploy ends that
  AppBackup backup = {};                   // that it takes
  bool is_recorded = false;                // that backup exists
  Place from = {};                         // a move: where the services last had their volumes
  std::string snapshot = {};               // a move: its latest copy
  uint64_t copied_since = 0;               // a move: when its first copy began, by that node's clock
  std::string previous_snapshot = {};      // a move: the copy before the latest, which the receiving node has
  std::vector<std::string> warnings = {};  // sentences
  std::string untried = {};                // a check: why it tries no restore
  int64_t moment = 0;                      // a backup: when all its nodes pause
  std::string cancelled_by = {};
  bool is_cancelling = false;  // it gives up as soon as its present step has stopped
  bool operator==(const DataJob&) const = default;

  bool is_active() const { return state == DataJobState::kActive; }
  const DataStep& step() const { return steps.at(next); }
};

// What the jobs on its data forbid an application.
struct AppStop {
  bool is_held = false;  // no deploy or run begins
  int64_t half_restored_since =
      0;  // it gets no task, scheduled run or backup, and only a deploy or a removal changes it

  bool is_half_restored() const { return half_restored_since != 0; }
};
using AppStops = std::map<std::string, AppStop>;  // by application

// The last job of a kind.
struct DataOutcome {
  int64_t time = 0;
  int64_t failures = 0;  // in a row
  std::string error = {};
  bool operator==(const DataOutcome&) const = default;
};

struct BackupState {
  std::string schedule;          // a cron line, or "off"
  int64_t covered = 0;           // the start of the last backup, or of the schedule; nothing before it is due
  std::string key;               // of the last backup. Retention and checks leave the backups of other keys alone
  std::set<std::string> doomed;  // the tags of snapshots that belong to no backup
  uint64_t checks = 0;           // that have passed; each reads another part
  DataOutcome backup, check, prune;
  bool is_partial = false;             // the last backup job has saved some parts, but not all
  std::vector<std::string> dead_runs;  // the last ones that were seen to fail; their locks in restic are stale
  RestoreHistory restores;
  bool is_dropped = false;  // its database. The next deploy gets a new one
  bool operator==(const BackupState&) const = default;
};

struct DataBook {
  std::vector<DataJob> jobs;  // the oldest first
  std::map<std::string, BackupState> apps;
  NodeVolumes obsolete;                // only from version 0.2, until the ledger has them
  std::set<std::string> waiting = {};  // the IDs of the requests that a leader has accepted, and not begun
  bool operator==(const DataBook&) const = default;
};

void describe(Fields& fields, DataRequest& request);
void describe(Fields& fields, DataBook& book);

}  // namespace terrace::inline records
