// Which unit reads a file of the configuration, and whether a change restarts that unit or waits for a reboot.
#pragma once

#include <string>

namespace terrace::node {

inline constexpr const char* kUnitsFolder = "/etc/systemd/system/";
inline constexpr const char* kAgentUnit = "terraced.service";
inline constexpr const char* kEtcdUnit = "terrace-etcd.service";
inline constexpr const char* kEtcdImageUnit = "terrace-etcd-image.service";

// Returns the unit that reads `path` when it starts, or an empty string if none is known.
std::string unit_of_file(const std::string& path);
// Whether `path` is a unit's own file, not a drop-in.
bool is_unit_file(const std::string& path);
// Whether the agent reads `path` when it starts.
bool is_agent_file(const std::string& path);
// All nodes of a role apply a configuration within the same minute. A change therefore waits if its restart would stop
// etcd on a member, or is too disruptive for any node.
bool waits_for_reboot(const std::string& path, bool is_member);

}  // namespace terrace::node
