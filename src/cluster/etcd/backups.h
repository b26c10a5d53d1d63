// etcd's snapshots: taking one, listing them, and going back to one. All of it goes through the bucket, so that an
// operator needs no way into the nodes' network.
#pragma once

#include "cluster/cluster.h"
#include "cluster/consent.h"
#include "cluster/reporter.h"

namespace terrace::cluster {

// Returns what the leader's node has published last. Fails with kNotFound if no cluster has formed.
Result<ClusterReport> read_etcd_report(const Cluster& cluster);

// Asks the leader's node for a snapshot, and waits for it. Returns its URL.
Result<std::string> take_snapshot(const Cluster& cluster, Reporter& reporter);

// Returns their keys, the newest first.
Result<std::vector<std::string>> list_snapshots(const Cluster& cluster);

struct EtcdRestoreOptions {
  std::optional<std::string> snapshot;  // a key or a name; nullopt for the newest
  Consent consent = {};
};
// Asks the nodes for a restore, and does not wait for it.
Status<> restore_etcd(const Cluster& cluster, Reporter& reporter, const EtcdRestoreOptions& options);

}  // namespace terrace::cluster
