// Keeps the ledger of node/apps/tasks/volumes.h in the bucket, and the services' constraints in line with it. Runs on
// the swarm leader.
#pragma once

#include <optional>
#include <string>

#include "node/apps/state/observed_state.h"
#include "node/apps/tasks/volumes.h"

namespace terrace::node {

inline constexpr const char* kVolumeLedgerObject = "etcd/apps/volumes.json";

class VolumeKeeper {
 public:
  VolumeKeeper(DurableStore& store, ClusterGroups& groups, DockerEngine& docker, const ObservedState& observed,
               Log& log)
      : store_(store), groups_(groups), docker_(docker), observed_(observed), log_(log) {}

  // Brings the ledger up to date with the observed state.
  Task<Status<std::string>> observe();
  // Holds and releases services.
  Task<Status<std::string>> reconcile();
  // Discards the cache.
  void reset() {
    stored_.reset();
    gone_ = GoneInstances();
  }

  // Nothing may be deployed until the ledger is loaded.
  bool is_loaded() const { return stored_.has_value(); }
  const VolumeLedger& ledger() const { return ledger_; }
  // Returns the volumes of each instance, also those that only auto-repair remembers.
  Task<Result<NodeVolumes, std::string>> read_all_volumes();

 private:
  Task<std::set<std::string>> gone_instances();

  DurableStore& store_;
  ClusterGroups& groups_;
  DockerEngine& docker_;
  const ObservedState& observed_;
  Log& log_;
  VolumePolicy policy_;
  GoneInstances gone_;
  VolumeLedger ledger_;
  std::optional<VolumeLedger> stored_;
};

}  // namespace terrace::node
