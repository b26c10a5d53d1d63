// The guard of every command that changes a cluster: the directory must be that of the cluster in its states.
#pragma once

#include <string>
#include "cluster/cluster_directory.h"

namespace terrace::cluster {

// Adds the error for a value that can't change in a cluster that exists.
void refuse_fixed(Diagnostics& diagnostics, const std::string& name, const std::string& before,
                  const std::string& after, const char* reason);
// Returns an error if the name, the region or the account of `values` differs from the states.
Diagnostics check_identity(Directory& directory, const Values& values);

// For a command that makes no plan. Connects, checks the identity, and fails while another user holds the session lock.
Status<> may_change(Directory& directory);
// The same for a command that moves or rebuilds states, which then don't tell whether the lock's bucket exists.
Status<> may_change_states(Directory& directory);

// Returns why a role, or the whole cluster, has no group.
Error no_nodes(Directory& directory, const std::string& role);

}  // namespace terrace::cluster
