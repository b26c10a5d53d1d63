// Keeps the ledger of node/apps/tasks/volumes.h in the bucket, and the services' constraints in line with it. Runs on
// the swarm leader.
#pragma once

#include <optional>
#include <string>

#include "node/apps/state/observed_state.h"
#include "node/apps/tasks/volumes.h"
#include "records/cached_record.h"

namespace terrace::node {

class VolumeKeeper {
 public:
  VolumeKeeper(DurableStore& store, ClusterGroups& groups, DockerEngine& docker, const ObservedState& observed,
               Log& log)
      : store_(store), groups_(groups), docker_(docker), observed_(observed), log_(log) {}

  // Brings the ledger up to date with the observed state. `can_return` is as in next_ledger().
  Task<Status<>> observe(std::function<bool(const VolumeHome&)> can_return);
  // Stores a ledger in which volumes have moved, or are no more.
  Task<Status<>> replace(VolumeLedger ledger);
  // Holds and releases services.
  Task<Status<>> reconcile();

  // Nothing may be deployed until the ledger is loaded.
  bool is_loaded() const { return is_loaded_; }
  bool has_stored_ledger() const { return stored_.has_existed(); }
  const VolumeLedger& ledger() const { return ledger_; }
  // Returns the volumes of each instance, also those that only auto-repair remembers.
  Task<Result<NodeVolumes>> read_all_volumes();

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
  CachedRecord<VolumeLedger> stored_{store_, kVolumeLedger};
  bool is_loaded_ = false;
};

}  // namespace terrace::node
