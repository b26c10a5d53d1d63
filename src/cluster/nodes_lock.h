// The lock of an operation that replaces or restarts a role's nodes. It is a lease in the cloudinit bucket, so that it
// excludes runs in other clones and on other machines, and a killed run needs no unlocking.
#pragma once

#include <memory>
#include <string>
#include "cluster/cluster.h"
#include "cluster/reporter.h"

namespace terrace::cluster {

class NodesLock {
 public:
  NodesLock(const Cluster& cluster, Reporter& reporter, std::string role);

  // Excludes other runs in this directory, also those of earlier releases. `folder` is that of the role's stack, and
  // is empty for a role without one.
  Status<> lock_directory(const std::string& folder);
  // Takes the lease, unless a run that may be alive has it.
  Status<> acquire();
  // Call this before each change. Sends no request while the lease is fresh. Fails if another run has taken it over.
  Status<> renew();
  // Only warns of a failure, because the lease expires.
  void release();

 private:
  // These return whether this run has the lease.
  Result<bool> write(StoredObject before);
  Result<bool> extend();
  bool is_abandoned(const Stored<NodesLease>& stored) const;

  const Cluster& cluster_;
  Reporter& reporter_;
  std::string role_;
  Record<NodesLease> record_;
  std::string id_;
  std::unique_ptr<FileLock> directory_lock_;
  std::optional<StoredObject> held_;
  Duration written_{0};  // by the wall clock, which also runs while a laptop sleeps
};

}  // namespace terrace::cluster
