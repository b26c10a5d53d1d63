// Keeps the ledger of node/apps/volumes/ledger.h in the bucket, and the services' holds in line with it. Runs on the
// swarm leader. Nothing acts on a change of the ledger before it is stored.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "node/apps/disks/disk_keeper.h"
#include "node/apps/state/observed_state.h"
#include "node/apps/tasks/capacity.h"
#include "node/apps/volumes/ledger.h"
#include "node/apps/volumes/rollout.h"
#include "records/storage/cached_record.h"

namespace terrace::node {

class VolumeKeeper {
 public:
  struct Parts {
    const Clock& clock;
    DurableStore& store;
    ClusterGroups& groups;
    DockerEngine& docker;
    const ObservedState& observed;
    std::function<const AppBackups*()> backups;  // returns VolumeView::backups
    Log& log;
    DiskKeeper* disks = nullptr;  // without it, no disk outlives its node
  };
  explicit VolumeKeeper(Parts parts) : parts_(std::move(parts)) {}

  // Brings the ledger up to date with the observed state. `book` is null while the jobs are unknown.
  Task<Status<>> observe(const DataBook* book);
  // Gives the services of a rollout their copies, before Docker gets them.
  Task<Status<RolloutRefusal>> place(PlacementRequest request);
  // Stores a ledger that was derived from ledger() just now. Fails with kConflict if it must be derived again.
  Task<Status<>> store(VolumeLedger next);
  // Updates the holds, except those of the applications that a job has `held`.
  Task<Status<>> reconcile(std::set<std::string> held);
  void add_to(AppsReport& report) const;

  // Nothing may be deployed until the ledger is loaded.
  bool is_loaded() const { return is_loaded_; }
  bool has_stored_ledger() const { return stored_.has_existed(); }
  const VolumeLedger& ledger() const { return stored_.value(); }
  VolumeView view() const;
  // Returns whether any decision depends on the list of backups.
  bool needs_backups() const { return needs_backups_ || !ledger().copies.empty(); }
  // Returns the workers that groups without a node wait for.
  WorkerShortage shortage() const;
  // Reads the volumes of each instance from the bucket, also those that only auto-repair remembers.
  Task<Result<NodeVolumes>> read_all_volumes();

 private:
  Task<void> find_gone_instances(VolumeLedger ledger);
  Task<NodeSupply> node_supply();
  Task<Status<>> label_nodes(VolumeUsers users, bool prunes);
  std::vector<const Service*> services_to_hold(const std::set<std::string>& held) const;

  Parts parts_;
  GoneInstances watch_;
  std::set<std::string> gone_;
  CachedRecord<VolumeLedger> stored_{parts_.store, kVolumeLedger};
  Obstacles obstacles_;
  std::map<std::string, std::string> awaiting_workers_;  // the reason of each rollout, by application
  bool is_loaded_ = false;
  bool is_current_ = false;  // the last observe() has succeeded
  bool is_writing_ = false;  // a deploy runs next to the passes
  bool needs_backups_ = false;
};

}  // namespace terrace::node
