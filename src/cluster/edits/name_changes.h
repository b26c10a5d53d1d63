// What plans do to zones and records that others depend on.
#pragma once

#include "cluster/cluster_directory.h"
#include "cluster/plans.h"

namespace terrace::cluster {

// Returns errors if the plans would make a second zone for a name, or a record that conflicts with somebody else's.
// Returns warnings for the records that they overwrite. Sends no request unless they create a public zone, or a record.
Result<Diagnostics> review_new_names(Directory& directory, const Plans& plans);

// Returns errors if the plans delete a public zone that has other records: Route 53 would refuse that half way.
Result<Diagnostics> review_deleted_zones(Directory& directory, const Plans& plans);

// Returns the warnings for public zones that the plans delete, and for records that other certificates may need.
Diagnostics deleted_names_warnings(const Plans& plans);

}  // namespace terrace::cluster
