// Checks Docker's daemon.json by the rules of Docker 28, and of Docker 29 on Fedora CoreOS.
#pragma once

#include <string>
#include <vector>

#include "cluster/node_config/units.h"

namespace terrace::cluster::node_config {

// `docker` is docker.service with its drop-ins.
void check_docker_settings(const Entries& entries, const Unit& docker, const std::string& system,
                           std::vector<Problem>& all);

}  // namespace terrace::cluster::node_config
