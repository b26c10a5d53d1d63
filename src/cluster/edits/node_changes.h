// The effect of a plan on running nodes, which keep their launch settings until they are replaced. Plans across stacks
// list these nodes and the commands that replace them.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/groups.h"
#include "plan/plan.h"
#include "records/cluster/machines.h"

namespace terrace::cluster {

struct NodeChange {
  std::string role;                      // the stack's name
  std::string image_before;              // empty if the image does not change
  std::string image_after;               // empty if it is unknown until the apply
  bool changes_launch_template = false;  // another instance type, disks and so on
  bool changes_configuration = false;
};

// A file or a unit that differs between two configurations of nodes.
struct ChangedFile {
  std::string name;                   // "/etc/motd", "docker.service"
  std::optional<std::string> before;  // nullopt if it is added
  std::optional<std::string> after;   // nullopt if it is removed
};

// Returns the files and units that an update of a role's configuration changes. Returns none for other objects, and if
// a configuration is unknown until the apply, sensitive or not understood.
std::vector<ChangedFile> changed_files(const plan::Plan& plan, const plan::ResourceChange& change);

// Returns a change for each stack whose plan updates the launch template or configuration of an existing group.
std::vector<NodeChange> node_changes(const std::map<std::string, const plan::Plan*>& plans);

// Returns the names of the autoscaling groups that the plans delete or replace.
std::set<std::string> removed_groups(const std::map<std::string, const plan::Plan*>& plans);

// Lists the nodes of the `removed` groups. Returns an empty string if they have none.
std::string terminated_nodes_text(const std::set<std::string>& removed, const std::vector<Group>& groups);

// Returns the roles in `changes` that have running nodes, in the order in which to roll them.
std::vector<std::string> roles_to_roll(const std::vector<NodeChange>& changes, const std::vector<Group>& groups);

// Returns the instances that report this configuration as applied and in effect. They need no roll to get it.
std::set<std::string> nodes_running(const std::vector<Machine>& machines, const std::string& configuration);

// Describes the changes and the affected nodes. Returns an empty string if no running node is affected. `rolls` means
// that the nodes are replaced after the apply.
std::string node_changes_text(const std::vector<NodeChange>& changes, const std::vector<Group>& groups, bool rolls);

}  // namespace terrace::cluster
