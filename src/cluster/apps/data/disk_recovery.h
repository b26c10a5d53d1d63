// `apps volumes recover`: gives up the kept disk of an instance, and continues from its last snapshot.
#pragma once

#include <string>

#include "cluster/apps/apps.h"
#include "cluster/consent.h"

namespace terrace::cluster {

struct RecoveryOptions {
  std::string instance;
  bool skips_snapshot = false;
  Consent consent = {};
};

// Says what is lost, asks, sends the request, and terminates the instance. Takes up a recovery that has not ended.
Result<DiskRequest> request_recovery(const Apps& apps, const RecoveryOptions& options);

// Waits until the swarm leader has ended the request. The errors are those of await_leader().
Status<> await_recovery(const Apps& apps, const DiskRequest& request, Duration timeout);

}  // namespace terrace::cluster
