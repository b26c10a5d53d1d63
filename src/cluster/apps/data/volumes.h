// The applications' volumes: lists their copies, and has the swarm leader create, move or delete one.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cluster/apps/data/backups.h"
#include "cluster/apps/deploy.h"
#include "cluster/edits/data_loss.h"

namespace terrace::cluster {

// Returns all volumes and writable bind mounts, also those that belong to no service of an application any more.
std::vector<VolumeReport> all_volumes(const AppsReport& report);

// Returns the one of `names` that an operator means: "shop_data" for itself, for "shop:data", and for "data". Returns
// `given` if there is none.
std::string whole_volume_name(const std::string& app, const std::string& given, const std::set<std::string>& names);

// `node` selects one copy of the volume, and may be empty. If the same move waits or runs, returns that job.
Result<JobName> request_deletion(Apps& apps, const std::string& name, const std::string& node, Consent consent);
Result<JobName> request_move(Apps& apps, const std::string& name, const std::string& node, const std::string& target);

// Lets the application start with empty volumes. Repeats the rollout that was refused for them, if there was one.
Result<AppRequest> create_volumes(Apps& apps, const std::string& app, const std::set<std::string>& names);
// Accepts the files of volumes whose first start was cut off, and repeats the deploy that has failed for that.
Result<AppRequest> keep_volumes(Apps& apps, const std::string& app, const std::set<std::string>& names);

}  // namespace terrace::cluster
