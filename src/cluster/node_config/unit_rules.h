// What systemd requires of a unit. An error is a unit that does not load or start; a warning is a line that is ignored.
#pragma once

#include <string>

#include "cluster/node_config/units.h"

namespace terrace::cluster::node_config {

void check_unit(const Unit& unit, const Entries& entries, const std::string& system, Problems& problems);

}  // namespace terrace::cluster::node_config
