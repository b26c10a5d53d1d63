// The flags with which systemd starts dockerd.
#pragma once

#include <map>
#include <string>

#include "cluster/node_config/units.h"

namespace terrace::cluster::node_config {

// Returns the values of the flags, by their long names without dashes. `docker` is docker.service with its drop-ins.
std::map<std::string, std::string> docker_flags(const Unit& docker, const Entries& entries);

}  // namespace terrace::cluster::node_config
