// An operator's part of the nodes' updates: shows, holds and resumes them.
#pragma once

#include <string>

#include "cluster/cluster_directory.h"
#include "cluster/health/health.h"

namespace terrace::cluster {

// Returns facts with a recent report of etcd's leader, whose agent knows about updates. Fails otherwise.
Result<HealthFacts> read_updates(Directory& directory);

// These wait until the leader has confirmed. They don't take the cluster's lock: a hold must work at any time.
Status<> hold_updates(Directory& directory, const std::string& why, Duration timeout);
Status<> resume_updates(Directory& directory, Duration timeout);

}  // namespace terrace::cluster
