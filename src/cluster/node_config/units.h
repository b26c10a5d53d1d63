// Reads the units of a configuration as systemd does: each with its drop-ins.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/node_config/node_files.h"

namespace terrace::cluster::node_config {

struct Setting {
  std::string section;
  std::string key;
  std::string value;
  Place place;  // empty for a setting of the system's own unit
};

struct Unit {
  std::string name;
  Place place;               // of its file, or else of its last drop-in
  bool is_complete = false;  // false if only drop-ins are known
  std::vector<Setting> settings;

  // Returns the assignments of a list, since the last empty one.
  std::vector<Setting> all(std::string_view key) const;
  // Returns the last assignment, or an empty one at the unit's place.
  Setting last(std::string_view key) const;
};

using Units = std::map<std::string, Unit>;

// Returns "service" for "a.service".
std::string type_of_unit(const std::string& name);
bool is_unit_name(const std::string& name);

// Always includes docker.service and containerd.service, with what is known of the system's own files.
Units read_units(const Entries& entries, const std::string& system, Problems& problems);

// Returns the unit's own file, from the first of systemd's folders that has one.
std::optional<NodeFile> unit_file(const std::string& name, NodeFiles& files);
// Returns a unit as systemd loads it: with the drop-ins of all folders, also those for its prefixes and its type.
Unit loaded_unit(const std::string& name, NodeFiles& files);

}  // namespace terrace::cluster::node_config
