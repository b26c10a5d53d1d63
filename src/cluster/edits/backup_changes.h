// Guards the value `backups` in both stacks where it takes effect: the bucket's, and iam with the nodes' settings.
#pragma once

#include "cluster/cluster_directory.h"
#include "cluster/plans.h"

namespace terrace::cluster {

// Returns an error if the plans choose another region while the bucket has backups.
Diagnostics refuse_backup_region(Directory& directory, const Plans& plans);

// Warns if the plans turn backups off, or choose a region that restic can't reach.
Diagnostics backup_warnings(const Plans& plans);

}  // namespace terrace::cluster
