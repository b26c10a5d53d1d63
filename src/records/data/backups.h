// The objects in the backup bucket, next to restic's repositories. docs/guides/backups.md has their keys.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records/apps/apps.h"
#include "records/storage/record.h"

namespace terrace::inline records {

enum class BackupKind : uint8_t { kScheduled, kManual, kBeforeRestore };
std::string to_string(BackupKind kind);  // "scheduled"

// Which copy of a volume a snapshot has. The members are those of its VolumeCopy.
struct SavedCopy {
  std::string id;
  uint64_t number = 1;
  std::set<std::string> services = {};
  bool operator==(const SavedCopy&) const = default;
};

// One snapshot of restic: the volumes on one node, or the dump of the database.
struct BackupPart {
  std::string snapshot;
  uint64_t bytes = 0;
  std::string instance = {};
  std::set<std::string> volumes = {};
  uint64_t pause = 0;                            // of the writers, in seconds
  std::map<std::string, SavedCopy> copies = {};  // by volume; empty in the backups of version 0.2
  std::string identity = {};   // of a database; it differs for one that was created again. Empty as above
  bool has_snapshots = false;  // the node's file system takes them, so that the pause is short if it has room
  bool operator==(const BackupPart&) const = default;
};

// Stands for the database among the names of volumes, which have no space.
inline constexpr const char* kDatabasePart = "the database";

// A backup exists once this is stored.
struct AppBackup {
  std::string id;
  std::string app;
  std::string cluster;
  BackupKind kind = BackupKind::kManual;
  int64_t time = 0;  // of its start, in seconds since 1970
  std::string key;   // the ID of the cluster's key, which also names the repository
  std::string version;
  std::string images;              // the application's repository in ECR; may be empty
  std::string application_sha256;  // of the encrypted BackedUpApp
  bool is_sealed = false;          // the root CA's key opens the password
  std::vector<BackupPart> parts;
  std::optional<BackupPart> database;
  std::set<std::string> missing;                  // the volumes that could not be saved, and kDatabasePart
  std::vector<std::string> warnings;              // sentences about what a restore can't bring back
  std::optional<std::set<std::string>> replaced;  // by the restore that has taken it; nullopt before version 0.4
  std::set<std::string> gaps = {};                // the paths of nodes that the services write, and that it can't have
  bool operator==(const AppBackup&) const = default;

  bool is_partial() const { return !missing.empty(); }
  bool has_data() const { return !parts.empty() || database; }
  // Returns whether it may have a volume or a database as an operator did not want to keep it.
  bool was_replaced(const std::string& part) const {
    return kind == BackupKind::kBeforeRestore && (!replaced || replaced->contains(part));
  }
  std::set<std::string> volumes() const;
  uint64_t bytes() const;
  uint64_t pause() const;
};

// What it takes to deploy the application again.
struct BackedUpApp {
  AppVersion version;
  Scales scales;
  std::map<std::string, std::string> secrets;  // values by key
  std::set<std::string> missing_secrets = {};  // whose parameters were gone
};

void describe(Fields& fields, BackupPart& part);
void describe(Fields& fields, AppBackup& backup);
void describe(Fields& fields, BackedUpApp& app);

extern const Record<AppBackup> kAppBackup;
extern const Record<std::string> kBackedUpApp;  // encrypted
extern const Record<std::string> kSealedPassword;

// Returns the folder of a repository, without a slash at its end.
std::string restic_folder(const std::string& app, const std::string& key);

}  // namespace terrace::inline records
