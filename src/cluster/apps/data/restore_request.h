// What a restore of a backup and an import of an operator's data have in common.
#pragma once

#include <string>
#include <vector>

#include "cluster/apps/apps.h"
#include "cluster/consent.h"
#include "records/data/data_jobs.h"

namespace terrace::cluster {

// What makes two restores the same.
struct RestoreIdentity {
  std::string app;
  std::string source;
  RestoreScope scope;
};

// Returns the ID of the job that does the same restore, or an empty string. Fails while another one is in the way.
Result<std::string> running_restore(Reporter& reporter, const AppsReport& report, const RestoreIdentity& restore);

// Warns if the same restore has just been done, as by a command that was interrupted.
void warn_of_repetition(const Apps& apps, const DataReport& data, const RestoreIdentity& restore);

// A command that is repeated before the leader has reported its job gets the same ID, and so no second restore.
std::string restore_job_id(const Cluster& cluster, const DataReport& data, const RestoreIdentity& restore);

// Fails if something writes to the volume that a restore of `app` can't stop.
Status<> check_stoppable(const std::vector<VolumeReport>& present, const std::string& app, const std::string& volume);

// Asks, unless `consent` has the answer. `overwrites` is whether present data is replaced.
Status<> confirm_restore(const Apps& apps, Question question, Consent consent, bool skips_backup, bool overwrites);

}  // namespace terrace::cluster
