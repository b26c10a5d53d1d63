// Upgrades etcd: takes a snapshot, gives the members a configuration with the new image, and then asks one member after
// the other to restart its etcd. The bucket holds the progress, so that another run can continue.
#pragma once

#include "cluster/consent.h"
#include "cluster/etcd/etcd_versions.h"
#include "cluster/health/health_facts.h"
#include "cluster/reporter.h"
#include "cluster/session_lock.h"

namespace terrace::cluster {

struct UpgradeOptions {
  std::string directory = {};  // the cluster's
  std::string folder = {};     // of the stack etcd
  bool dry_run = false;
  Consent consent = {};
  std::optional<node::EtcdVersion> to = {};
  Duration timeout = std::chrono::minutes(10);
};

// What an upgrade needs apart from the bucket. A simulation has its own.
class UpgradeEffects {
 public:
  virtual ~UpgradeEffects() = default;
  virtual HealthFacts read_health() = 0;
  // Returns the lock that is held now: `wanted`, or another.
  virtual Result<SessionLock> take_session_lock(const SessionLock& wanted) = 0;
  virtual Status<> remove_session_lock(const std::string& id) = 0;
  // The upgrade applies the members' whole configuration. Other edits, and the permissions that a new agent needs,
  // belong to a plan that the operator has read. `file_image` is the image in etcd.env.
  virtual Status<> require_applied_files(const std::string& file_image) = 0;
  // Applies the configuration of etcd's nodes, and nothing else.
  virtual Status<> apply_configuration(const std::string& image) = 0;
};

Status<> upgrade_etcd(const Cluster& cluster, Reporter& reporter, UpgradeEffects& effects,
                      const UpgradeOptions& options);

}  // namespace terrace::cluster
