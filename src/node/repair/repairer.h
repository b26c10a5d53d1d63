// The auto-repair loop of an etcd node. Every member watches the volumes; the leader's node also observes all nodes,
// decides (node/repair/repair.h) and marks one instance unhealthy. terraced and the simulation both run it.
#pragma once

#include <optional>
#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "node/repair/volume_watch.h"
#include "node/runtime/warn_once.h"
#include "records/catalog.h"
#include "records/storage/store.h"

namespace terrace::node {

class RepairEffects {
 public:
  virtual ~RepairEffects() = default;
  virtual bool leads() const = 0;
  // Returns nullopt if there is no swarm, or if it has no leader.
  virtual Task<std::optional<SwarmSurvey>> survey(std::shared_ptr<const GroupListing> listing) = 0;
  // Completes `view`, which has the groups and their instances, with what etcd, the bucket and the nodes say. Fails
  // unless etcd has a quorum.
  virtual Task<Status<>> observe(RepairView* view) = 0;
  // Returns false if AWS denies the request. After an error the request may still have taken effect.
  virtual Task<Result<bool>> mark_unhealthy(std::string instance) = 0;
};

class Repairer {
 public:
  struct Parts {
    Loop& loop;
    RepairEffects& effects;
    ClusterGroups& groups;
    DurableStore& store;
    Log& log;
  };
  Repairer(const Parts& parts, RepairPolicy policy, std::string instance)
      : parts_(parts), policy_(policy), instance_(std::move(instance)) {}

  // Runs passes until this object is destroyed.
  Task<void> run();

 private:
  struct StoredRecord {
    RepairRecord record;
    StoredObject object;
  };
  Task<Status<>> pass();
  // Returns nullopt if this node does not lead.
  Task<Result<std::optional<RepairStep>>> poll(Duration listing_age);
  RepairView view_of(const GroupListing& listing, const std::optional<SwarmSurvey>& survey) const;
  Task<Status<>> read_record();
  // Fails with kConflict if somebody else has changed the record.
  Task<Status<>> write_record(RepairRecord record);
  Task<Status<>> replace(std::string instance, std::string reason);
  Task<Status<>> withdraw(std::string instance);
  Duration now() const { return parts_.loop.clock().monotonic(); }

  Parts parts_;
  RepairPolicy policy_;
  std::string instance_;
  VolumeWatch watch_;
  RepairTimers timers_;
  std::optional<StoredRecord> stored_;
  Duration denied_until_{0};
  Duration next_write_{0};  // after a failed write
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
