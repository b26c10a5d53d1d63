// The variables and the command with which systemd starts a service.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cluster/node_config/units.h"

namespace terrace::cluster::node_config {

// A value, and where it was set.
struct Given {
  std::string value;
  Place place = {};        // empty if the system sets it
  bool is_quoted = false;  // in TOML
};
using GivenValues = std::map<std::string, Given>;  // by name

// Reads lines of NAME=VALUE, as for EnvironmentFile. A later line overrides an earlier one.
void read_assignments(const NodeFile& file, GivenValues& values);

GivenValues environment_of(const Unit& unit, NodeFiles& files);
// Returns the words of ExecStart. A word that comes from a variable has the variable's place.
std::vector<Given> expanded_command(const Unit& unit, const GivenValues& variables);

}  // namespace terrace::cluster::node_config
