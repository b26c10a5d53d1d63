// Reads the keys of Zincati's TOML files.
#pragma once

#include "cluster/node_config/environment.h"

namespace terrace::cluster::node_config {

// Adds the strings, booleans and numbers by their dotted names, such as "updates.strategy". Leaves out arrays.
// Reports an invalid file to `problems`.
void read_toml(const NodeFile& file, GivenValues& values, Problems& problems);

}  // namespace terrace::cluster::node_config
