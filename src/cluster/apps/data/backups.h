// An application's backups: lists them, has the swarm leader take one, and waits for its jobs.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cluster/apps/apps.h"

namespace terrace::cluster {

// Returns "512 B" or "1.5 GiB".
std::string size_text(uint64_t bytes);
// Returns "512 MiB of 2.0 GiB".
inline std::string space_text(const Space& space) {
  return size_text(space.used) + " of " + size_text(space.size);
}
// Returns "shop_data, the database".
std::string contents_of(const AppBackup& backup);

// Returns the cluster's own backup bucket, unless `other` names one.
std::string backup_bucket(const Apps& apps, const std::string& other = "");
// Needs only that bucket. The oldest comes first. Warns of those that are damaged.
Result<std::vector<AppBackup>> list_backups(const Apps& apps, const std::string& bucket, const std::string& app);

// Says when a restore last worked, and warns if the last check has failed or could not try one.
void report_restores(const Apps& apps, const DataReport& data, const std::string& app);

// Returns a recent report that has AppsReport::data. With `needs_backups`, fails unless the cluster takes them.
Result<AppsReport> data_report(const Apps& apps, bool needs_backups);

// Returns the ID of the job. `kind` is a backup or a check.
Result<std::string> request_backup(Apps& apps, const std::string& app, DataJobKind kind);

struct JobName {
  std::string app;
  std::string id;
};

using JobWatcher = std::function<Status<>(const DataJobReport&)>;  // gets each report of a job; may be empty

// Reports each step, and returns the job once it has ended. After kTimeout and kInterrupted it continues in the
// cluster.
Result<DataJobReport> await_data_job(Apps& apps, const JobName& name, Duration timeout, const JobWatcher& watch);

}  // namespace terrace::cluster
