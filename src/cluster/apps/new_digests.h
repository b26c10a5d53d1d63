// What a deploy would do with the tags that have moved. Only the swarm leader can ask the registries.
#pragma once

#include "cluster/apps/deploy_plan.h"

namespace terrace::cluster {

// Sets the plan's `new_digests` and `held_digests`, and reports the latter, and the digests that are unknown. Fails
// only if the swarm leader can't obey the plan's `pull`, or on Ctrl-C. A deploy waits less long than a dry run.
Status<> find_new_digests(Apps& apps, DeployPlan& plan, bool is_dry_run);

// Returns "postgres:17 has the new digest sha256:0123456789ab".
std::string new_digest_text(const std::string& pinned);

}  // namespace terrace::cluster
