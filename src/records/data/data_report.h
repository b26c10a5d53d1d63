// The part of the swarm leader's report that is about the applications' data.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records/cluster/repairs.h"
#include "records/data/volumes.h"

namespace terrace::inline records {

// kErase deletes single copies of a volume. Before 0.4.0, a kDelete could only delete all.
// kPurge takes a last backup of a removed application, and then deletes its data.
enum class DataJobKind : uint8_t { kBackup, kRestore, kMove, kDelete, kCheck, kPrune, kErase, kPurge, kOther };
enum class DataJobState : uint8_t { kActive, kSucceeded, kFailed };

std::string to_string(DataJobKind kind);  // "backup"

// One copy of a local volume, or a writable bind mount.
struct VolumeReport {
  std::string name;
  std::string app;
  std::string instance;
  bool is_lost = false;       // with its instance
  bool is_supported = false;  // by backups and restores
  bool is_movable = false;    // now
  bool is_used = false;       // by a service that is to run
  std::optional<uint64_t> bytes = {};
  int64_t backed_up = 0;  // seconds since 1970; 0 if no backup has it
  // These four are as in VolumeCopy. Reports from before 0.4.0 may lack `id`.
  CopyState state = CopyState::kUnused;
  std::string id = {};
  uint64_t number = 1;
  std::set<std::string> services = {};
  bool is_found = false;
  bool is_split = false;  // other services have another copy
  bool is_tied = false;   // another application, name or global service uses it, so it isn't moved or restored
};

// The part of a backup that an operator restores. By default it is all of it.
struct RestoreScope {
  std::set<std::string> only = {};  // volumes by their names in the backup, and kDatabasePart
  bool is_for_lost = false;         // only the copies that no node has
  bool operator==(const RestoreScope&) const = default;

  bool is_whole() const { return only.empty() && !is_for_lost; }
};

struct DataJobReport {
  std::string id;
  DataJobKind kind = DataJobKind::kOther;
  std::string app;
  DataJobState state = DataJobState::kActive;
  std::string doing;                // "Saving shop_data on i-1"
  std::string error;                // sentences
  std::string backup;               // that it has taken
  std::string source;               // the backup that it restores
  std::set<std::string> instances;  // that its remaining steps need; of an ended move, the one it was to clear
  bool has_replaced = false;        // a restore has changed the application's data
  bool is_starting = false;         // a restore has put all data in place, and starts the tasks
  RestoreScope scope = {};
  std::vector<std::string> warnings = {};  // sentences about what it has left out
  std::string untried = {};                // a check: why it has tried no restore
  std::string cancelled_by = {};
  std::string first_backup = {};  // a repeated restore: the backup that the first one has taken
  int64_t ended = 0;              // 0 while it is active, and in reports from before 0.4.0
};

// What is known of an application's restores.
struct RestoreHistory {
  int64_t time = 0;  // when the last one worked; 0 if none has
  std::string backup = {};
  bool is_trial = false;
  std::string untried = {};  // sentences about why the last check since then could not try one
  bool operator==(const RestoreHistory&) const = default;
};

struct DataProblem {
  std::string app;  // empty for the cluster
  std::string code;
  std::string cause;  // sentences
};

// The codes of DataProblem. A reader must accept codes that it does not know.
namespace data_code {
inline constexpr const char* kFailed = "backup_failed";
inline constexpr const char* kOverdue = "backup_overdue";
inline constexpr const char* kDamaged = "backup_damaged";
// These are in DataReport::risks.
inline constexpr const char* kLongPause = "backup_pause_long";
inline constexpr const char* kNoSnapshots = "backup_needs_snapshots";
inline constexpr const char* kOtherKey = "backup_other_key";
inline constexpr const char* kUntried = "backup_untried";
}  // namespace data_code

struct DataReport {
  bool has_backups = false;  // the cluster's settings turn them on
  std::vector<VolumeReport> volumes;
  NodeVolumes obsolete;             // copies that were moved away or emptied
  std::vector<DataJobReport> jobs;  // the oldest first
  std::vector<DataProblem> problems;
  std::set<std::string> unsealed;                    // the applications whose backups only the cluster's own key opens
  std::map<std::string, int64_t> last_backups = {};  // their times, by application
  std::vector<VolumeReport> leftovers = {};          // copies that are being filled, or have yet to be erased
  std::map<std::string, std::vector<std::string>> backup_warnings = {};  // of each application's newest backup
  std::vector<DataProblem> risks = {};                                   // unlike `problems`, they count for no alarm
  std::map<std::string, RestoreHistory> restores = {};                   // by application
};

void describe_kind(Fields& fields, DataJobKind& kind);
void describe_state(Fields& fields, DataJobState& state);
void describe(Fields& fields, RestoreScope& scope);
void describe(Fields& fields, VolumeReport& volume);
void describe(Fields& fields, DataJobReport& job);
void describe(Fields& fields, RestoreHistory& history);
void describe(Fields& fields, DataReport& report);

}  // namespace terrace::inline records
