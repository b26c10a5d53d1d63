// The control groups of the lab's nodes (cgroups(7)). Unlike processes and mounts, they outlive the lab's namespaces.
#pragma once

#include <string>

#include "base/result.h"

namespace terrace::lab {

// Returns the group of a node that runs under systemd-nspawn, or the one in which a plain node has its containers. It
// is at the top, where Linux gives each group as much processor time as a session (sched(7), autogroup). In a common
// group, the containers of all labs would share one such part.
std::string control_group_of(const std::string& instance);

// Returns the shell command that freezes or thaws a group, and waits for that. It does nothing without the group.
std::string freeze_command(const std::string& group, bool frozen);

// Limits the memory of a plain node's group, without swap. Returns the file through which a process joins it.
Result<std::string> limit_memory(const std::string& instance, int mib);

// Removes the groups of a node that has ended.
void forget_containers(const std::string& instance);
// Removes those of all nodes of the lab in `directory`.
void forget_all_containers(const std::string& directory);

}  // namespace terrace::lab
