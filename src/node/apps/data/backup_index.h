// The swarm leader's cache of the backups. Their bucket may be in a region that is down, so it is read in the
// background.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/backups/backup_bucket.h"
#include "base/loop.h"
#include "records/data/data_report.h"

namespace terrace::node {

class BackupIndex {
 public:
  BackupIndex(const Clock& clock, TaskGroup& tasks, aws::Client& client)
      : clock_(clock), tasks_(tasks), client_(client) {}

  // Begins to read the bucket, if that is due.
  void refresh(const std::string& bucket);
  // Reads it at once. For after a change.
  Task<Status<>> read(std::string bucket);

  // Returns null until the bucket has been read.
  const AppBackups* backups() const { return backups_ ? &*backups_ : nullptr; }
  std::vector<DataProblem> problems() const;

 private:
  Task<void> read_in_background(std::string bucket);

  const Clock& clock_;
  TaskGroup& tasks_;
  aws::Client& client_;
  BackupListing listing_;
  std::optional<AppBackups> backups_;
  Duration due_{0};  // monotonic
  bool is_reading_ = false;
  uint64_t reads_ = 0;  // that have begun; only the last counts
  int failures_ = 0;    // in a row
  Error error_;
};

}  // namespace terrace::node
