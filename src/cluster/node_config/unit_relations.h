// What units say about each other: the names that they refer to, and their order.
#pragma once

#include "cluster/node_config/units.h"

namespace terrace::cluster::node_config {

// Warns of names that are invalid, or nearly those of known units. The system's own units are not all known.
void check_unit_names(const Units& units, Problems& problems);

// Reports each After and Before that is part of a cycle. systemd would break it by not starting some unit.
void check_unit_order(const Units& units, Problems& problems);

}  // namespace terrace::cluster::node_config
