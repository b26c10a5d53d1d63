// The settings with which a node's programs run in the end, whichever key, flag, variable, drop-in or file sets them.
#pragma once

#include <map>
#include <set>
#include <string>

#include "cluster/node_config/docker_flags.h"

namespace terrace::cluster::node_config {

struct ProgramSettings {
  Place place;  // where a setting that is missing belongs
  GivenValues values;
};

struct FinalSettings {
  // By "dockerd", "locksmithd", "update_engine", "zincati", "sysctl", or the name of a unit. It has only those that the
  // node runs or needs. A unit also has "state", and "needs" with the units that it does not start without.
  std::map<std::string, ProgramSettings> programs;
  // What is true of the node: the words that the requirements name as conditions.
  std::set<std::string> traits;
};

// Reports the files that a program could not read.
FinalSettings final_settings(NodeFiles& files, const std::string& role, const DockerStart& docker,
                             std::vector<Problem>& all);

}  // namespace terrace::cluster::node_config
