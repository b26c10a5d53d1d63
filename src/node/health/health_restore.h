// What `status` and `events` say about etcd's automatic restores.
#pragma once

#include <string>
#include <vector>

#include "node/health/verdict.h"

namespace terrace::node {

// Returns what the etcd nodes have stored about the present cluster's lack of a quorum, or null.
const RestoreWait* restore_wait(const ClusterFacts& facts);

// Returns the problem of a cluster whose members are all gone, or whose quorum is. `loss` is a sentence on that.
Problem lost_etcd_problem(const ClusterFacts& facts, std::string summary, const std::string& loss, bool are_all_gone);

// Returns a space and a sentence if a new node waits for members that still have instances, else nothing.
std::string restore_outlook(const ClusterFacts& facts);

// Returns a notice for a day after an automatic restore.
std::vector<Problem> restore_notices(const ClusterFacts& facts);

// Returns sentences that say to which time the keys have gone back.
std::string restore_text(const AutomaticRestore& restore);

}  // namespace terrace::node
