// Keeps tasks with their data. Docker places a task on any node, where it gets an empty volume of the same name. The
// ledger records where each service's volumes are, and constraints hold its tasks there until those instances are
// terminated. These are pure functions; node/apps/placement/volume_keeper.h and the swarm's simulation use them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/apps/tasks/tasks.h"
#include "node/etcd/cluster_groups.h"
#include "records/repairs.h"
#include "records/volumes.h"

namespace terrace::node {

// Only the simulation turns a rule off, to show that it is needed.
struct VolumePolicy {
  Duration unlisted_timeout = std::chrono::minutes(3);  // until an instance that its group does not list counts as gone
  bool hold_tasks = true;
  bool keep_on_scale_in = true;
  bool keep_on_rebalance = true;
};

// Tells which instances will not return.
class GoneInstances {
 public:
  // Returns the ledger's instances that no group lists.
  static std::set<std::string> unlisted(const VolumeLedger& ledger, const GroupListing& listing);
  // `terminated` are those of unlisted() that EC2 calls so.
  std::set<std::string> observe(const VolumePolicy& policy, const VolumeLedger& ledger, const GroupListing& listing,
                                std::set<std::string> terminated);

 private:
  std::map<std::string, Duration> unlisted_since_;
};

// Returns what the holds of the services tell of a ledger that is missing.
VolumeLedger ledger_from_holds(const DockerView& docker);
// `requests` has the current request of each application that exists. `can_return` tells whether the data of a home
// can be brought back after its node is gone.
VolumeLedger next_ledger(VolumeLedger ledger, const DockerView& docker, const std::set<std::string>& gone,
                         const std::map<std::string, std::string>& requests,
                         const std::function<bool(const VolumeHome&)>& can_return = {});

// A replicated service that is to run, without the constraints that hold it.
struct DataService {
  std::string app;
  std::string name;
  std::set<std::string> volumes;
  uint64_t replicas = 0;
  std::vector<std::string> constraints = {};
};
// Returns the constraints that hold a service's tasks with their volumes. There are none if the service needs new
// nodes: one of its instances is gone without a backup, it grows, or its own constraints exclude an instance.
std::vector<std::string> holds_for(const DataService& service, const VolumeLedger& ledger,
                                   const std::vector<SwarmNode>& nodes);

// Returns the number of nodes that a service may run on: those with its volumes, unless it needs new ones.
uint64_t count_nodes_for(const DataService& service, const VolumeLedger& ledger, const std::vector<SwarmNode>& nodes);

// Returns the spec of a service in Docker with the holds that it needs now, or nullopt if it has them.
std::optional<nlohmann::json> held_spec(const VolumePolicy& policy, const Service& service, const VolumeLedger& ledger,
                                        const std::vector<SwarmNode>& nodes);

// Returns whether a new registry login would restart a running task. Docker tolerates a change of the login or of the
// constraints, but not of both, and the first task of a service has started without its hold.
bool restarts_for_login(const Service& service, const std::vector<SwarmTask>& tasks);

// Returns the volumes of each instance: those in the ledger, and those of all tasks that Docker remembers.
NodeVolumes volumes_by_instance(const VolumeLedger& ledger, const DockerView& docker);

// Returns the local volumes and writable bind mounts of a service in a version's Compose document.
std::set<std::string> data_mounts_in(const std::string& app, const nlohmann::json& document,
                                     const nlohmann::json& service);

bool overlap(const std::set<std::string>& a, const std::set<std::string>& b);

}  // namespace terrace::node
