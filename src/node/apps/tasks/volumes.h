// Which volumes services and instances have, and which instances are gone. node/apps/volumes/ places the volumes.
#pragma once

#include <cstdint>

#include <map>

#include <set>
#include <string>
#include <vector>

#include "node/apps/tasks/tasks.h"
#include "node/etcd/cluster_groups.h"
#include "records/cluster/repairs.h"
#include "records/data/volumes.h"

namespace terrace::node {

// Only the simulation turns a rule off, to show that it is needed.
struct VolumePolicy {
  Duration unlisted_timeout = std::chrono::minutes(3);  // until an instance that its group does not list counts as gone
  bool hold_tasks = true;
  bool hold_runs = true;
  bool group_services = true;
  bool keep_unused_copies = true;
  bool restore_by_copy = true;
  bool wait_for_known_data = true;
  bool keep_on_scale_in = true;
  bool keep_on_rebalance = true;
};

// Tells which instances will not return.
class GoneInstances {
 public:
  // Returns the instances of the ledger and of the swarm that no group lists.
  static std::set<std::string> unlisted(const VolumeLedger& ledger, const DockerView& docker,
                                        const GroupListing& listing);
  // `terminated` are those of `unlisted` that EC2 calls so.
  std::set<std::string> observe(const VolumePolicy& policy, const GroupListing& listing,
                                const std::set<std::string>& unlisted, std::set<std::string> terminated);

 private:
  std::map<std::string, Duration> unlisted_since_;
};

// Returns whether a new registry login would restart a running task. Docker tolerates a change of the login or of the
// constraints, but not of both, and a task may have started with another hold.
bool restarts_for_login(const Service& service, const std::vector<SwarmTask>& tasks);

// Returns the volumes of each instance: those in the ledger, and those of all tasks that Docker remembers.
NodeVolumes volumes_by_instance(const VolumeLedger& ledger, const DockerView& docker);

bool overlap(const std::set<std::string>& a, const std::set<std::string>& b);

}  // namespace terrace::node
