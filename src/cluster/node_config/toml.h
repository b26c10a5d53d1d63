// Reads the keys of a TOML file, such as Zincati's.
#pragma once

#include <cstddef>

#include "cluster/node_config/environment.h"

namespace terrace::cluster::node_config {

// Adds the values by their dotted names, such as "updates.strategy". A string keeps its escapes.
// Returns the number of the first line that is invalid, or 0.
size_t read_toml(const NodeFile& file, GivenValues& values);

}  // namespace terrace::cluster::node_config
