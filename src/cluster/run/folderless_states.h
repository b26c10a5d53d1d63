// States whose stack has no folder any more. Their objects still exist in AWS, and no plan shows them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/health/health_facts.h"

namespace terrace::cluster {

// Finds the states with objects that no stack uses, under stacks/ and in the bucket of the states. What cannot be read
// is a warning.
Checked<std::vector<FolderlessState>> find_folderless_states(Directory& directory);

// Returns a warning for each such state. It is an error if the state depends on one of the stacks `destroyed`, because
// AWS would refuse to delete what its objects use.
Diagnostics name_folderless_states(Directory& directory, const std::vector<std::string>& destroyed);

// Returns a configuration without resources for each of `states`, by path. A destroy can run on them.
std::map<std::string, std::string> empty_stacks(Directory& directory, const std::vector<FolderlessState>& states);

}  // namespace terrace::cluster
