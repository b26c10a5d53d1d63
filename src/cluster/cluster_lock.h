// The lock that every command takes while it changes a cluster. It is a lease in the cloudinit bucket, so that it
// excludes runs in other clones and on other machines, and a killed run needs no unlocking.
#pragma once

#include <memory>
#include <string>
#include "cluster/cluster.h"
#include "cluster/reporter.h"

namespace terrace::cluster {

class ClusterLock {
 public:
  ClusterLock(const Cluster& cluster, Reporter& reporter);
  ~ClusterLock() { release(); }
  ClusterLock(const ClusterLock&) = delete;
  ClusterLock& operator=(const ClusterLock&) = delete;

  // Takes the lease, unless a run that may be alive has it for longer than `timeout`. It is then renewed whenever the
  // loop runs. A cluster whose bucket does not exist has nothing to lock.
  Status<> acquire(const std::string& command, Duration timeout = {});
  // Call this before a change that follows a wait. Sends no request while the lease is fresh. Fails if another run has
  // taken it over.
  Status<> renew();
  Task<Status<>> renew_in_task();
  // The same after a question, however fresh the lease is: somebody may have removed it meanwhile.
  Status<> renew_now();
  // Asks, and calls renew_now().
  Status<> confirm(const Question& question);
  // Adds what this run has done to the timeline of `terrace events`, unless it holds no lease. Only warns of a failure.
  void record(const std::string& kind, const std::string& subject, const std::string& text, bool has_succeeded);
  // These only warn of a failure, because the lease expires. They also warn if it was lost since the last renew().
  void release();
  Task<bool> release_in_task();

 private:
  struct Lease;
  Result<bool> try_to_acquire(Stored<ClusterLease>& stored);
  void append(ClusterEvent event);
  void warn_of_loss();

  const Cluster& cluster_;
  Reporter& reporter_;
  std::shared_ptr<Lease> lease_;  // the task that renews it may outlive the lock
  bool is_needed_ = false;
  bool relies_on_lease_ = false;  // it was taken, and nobody has been told of its loss
};

// Removes the lock of another run, if it still has this ID.
Status<> remove_cluster_lock(const Cluster& cluster, const std::string& id);

}  // namespace terrace::cluster
