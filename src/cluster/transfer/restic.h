// Runs the operator's own restic on an application's repository of backups.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/subprocess.h"
#include "cluster/apps/apps.h"

namespace terrace::cluster {

// Fails with the one thing to do if restic is not installed.
// `apps` has read its settings.
Status<> require_restic(const Host& host, const Apps& apps);

// Returns the error after Ctrl-C.
Failure<Error> transfer_interrupted();

class Restic {
 public:
  // Returns the next bytes of a stream, and none at its end.
  using Source = std::function<Result<std::string>()>;

  // `apps` has read its settings. `key` is the ID of the cluster's key.
  static Result<Restic> open(const Host& host, const Apps& apps, const std::string& app, const std::string& key,
                             const std::string& password);

  Status<> create_if_missing() const;
  // These return a snapshot that the cluster's next prune deletes. The folder's contents are its root.
  Result<BackupPart> save_folder(const std::string& folder) const;
  Result<BackupPart> save_stream(const std::string& name, const Source& source) const;
  // Writes `path` of the snapshot below `target`, and reads it back.
  Status<> fetch(const std::string& snapshot, const std::string& path, const std::string& target) const;

 private:
  Restic(const Host& host, const Apps& apps, std::string config_key, SpawnOptions options)
      : host_(host), apps_(apps), config_key_(std::move(config_key)), options_(std::move(options)) {}

  Result<BackupPart> save(const std::vector<std::string>& arguments, const std::string& folder,
                          const Source& source) const;
  // Returns the last line of its output.
  Result<std::string> run(const std::string& action, const std::vector<std::string>& arguments,
                          const std::string& folder = "", const Source& source = {}) const;

  const Host& host_;
  const Apps& apps_;
  std::string config_key_;
  SpawnOptions options_;
};

}  // namespace terrace::cluster
