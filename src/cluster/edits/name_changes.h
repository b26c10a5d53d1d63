// What plans do to zones and records that others depend on.
#pragma once

#include "cluster/cluster_directory.h"
#include "cluster/plans.h"

namespace terrace::cluster {

// Returns errors if the plans would make a second zone for a name, or a record that conflicts with somebody else's.
// Returns warnings for the records that they overwrite. Sends no request unless they create a public zone, or a record.
// `plans` are the platform's. The records that `all_plans` delete are in nobody's way.
Result<Diagnostics> review_new_names(Directory& directory, const Plans& plans, const Plans& all_plans);

// Returns errors if the plans delete a public zone that has other records: Route 53 would refuse that half way.
Result<Diagnostics> review_deleted_zones(Directory& directory, const Plans& plans);

// Returns the warnings for public zones and delegations that the plans delete.
Diagnostics deleted_zone_warnings(const Plans& plans);
// Returns the warnings for the platform's records that had replaced others, or that other certificates may need.
Diagnostics deleted_record_warnings(const Plans& plans);

}  // namespace terrace::cluster
