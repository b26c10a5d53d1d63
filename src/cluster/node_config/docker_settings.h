// Checks Docker's daemon.json and flags by the rules of Docker itself.
#pragma once

#include <string>
#include <vector>

#include "cluster/node_config/docker_flags.h"

namespace terrace::cluster::node_config {

// Returns the major version of the Docker that the system has in this channel.
int docker_version(const std::string& system, const std::string& channel);

// Returns the key of daemon.json that sets the same as a flag, or an empty string if there is none.
std::string key_of_flag(const std::string& flag);
bool is_switch(const std::string& key);

// Returns where `key` is in a file of JSON.
Place place_of_key(const NodeFile& file, const std::string& key);

void check_docker_settings(const DockerStart& start, int version, std::vector<Problem>& all);

}  // namespace terrace::cluster::node_config
