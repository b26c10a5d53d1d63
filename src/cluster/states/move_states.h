// Moves the states of all stacks to another backend. Reads and compares all states before the first write, and changes
// the backend configuration last. After an interruption, the same command continues.
#pragma once

#include "cluster/cluster_directory.h"
#include "cluster/consent.h"
#include "stacks/state_places.h"

namespace terrace::cluster {

// AWS must be open. A `place` without a bucket stands for local files.
Status<> move_states(Directory& directory, stacks::StatePlace place, Consent consent);

}  // namespace terrace::cluster
