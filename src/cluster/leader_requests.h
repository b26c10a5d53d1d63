// Sends requests to the leader of etcd or of the swarm through the bucket, and waits for their results. An error with
// the code kTimeout means that the request may run. Any other error of sending means that it is not stored.
#pragma once

#include <functional>
#include <string>
#include "cluster/cluster.h"
#include "cluster/reporter.h"
#include "cluster/wait.h"

namespace terrace::cluster {

enum class Leader : uint8_t { kEtcd, kSwarm };

// Takes the error of a write. Unless AWS has refused that, the result has the code kTimeout, and says `doubt`.
Error with_doubt(Error error, const std::string& doubt);

// Makes the swarm leader read the requests at once. A failure only delays that, and is a warning.
void notify_swarm_leader(const Cluster& cluster, Reporter& reporter);

// Stores a request with `write`, and notifies the leader.
Status<> send_request(const Cluster& cluster, Reporter& reporter, Leader leader,
                      const std::function<Status<>()>& write);

// Waits as wait_until() does. A failed read says nothing about the request, so the wait goes on for a while, and then
// fails with kTimeout. That error and an interrupt end with the sentences `continues`. `probe` may change those, and
// gives its own verdicts the codes kRefused and kConflict.
Status<> await_leader(const Cluster& cluster, Reporter& reporter, const WaitOptions& options,
                      const std::string& continues, const std::function<Result<Poll>()>& probe);

}  // namespace terrace::cluster
