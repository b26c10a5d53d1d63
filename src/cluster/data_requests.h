// Asks the swarm leader for a job on an application's data: a backup, a restore, a move or a deletion.
#pragma once

#include <string>

#include "cluster/cluster.h"
#include "cluster/reporter.h"
#include "records/catalog.h"

namespace terrace::cluster {

inline constexpr const char* kBackupsStack = "backups";

// Returns whether cluster.tfvars turns backups on.
bool wants_backups(const Values& values);

// Returns whether the default image of restic can reach a bucket there.
bool restic_knows(const std::string& region);

// Returns the time by which the swarm leader orders requests, in milliseconds.
int64_t request_time(const Cluster& cluster);

// Returns the job's ID.
Result<std::string> request_data_job(const Cluster& cluster, Reporter& reporter, DataRequest request,
                                     std::string id = "");

// Returns null until the swarm leader has begun the job.
const DataJobReport* find_data_job(const DataReport& report, const std::string& id);

}  // namespace terrace::cluster
