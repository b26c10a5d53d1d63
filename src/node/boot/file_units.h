// Which unit reads a file of the configuration.
#pragma once

#include <string>

namespace terrace::node {

inline constexpr const char* kUnitsFolder = "/etc/systemd/system/";
inline constexpr const char* kAgentUnit = "terraced.service";
inline constexpr const char* kDockerUnit = "docker.service";
inline constexpr const char* kEtcdUnit = "terrace-etcd.service";
inline constexpr const char* kEtcdImageUnit = "terrace-etcd-image.service";

// Returns the unit that reads `path` when it starts, or an empty string if none is known.
std::string unit_of_file(const std::string& path);
// Whether `path` is a unit's own file, not a drop-in.
bool is_unit_file(const std::string& path);
// Whether the agent reads `path` when it starts.
bool is_agent_file(const std::string& path);

}  // namespace terrace::node
