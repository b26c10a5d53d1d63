// The registry of a cluster's machines: each node under a lease of its own in etcd, all of them published to the bucket
// by the leader's node. Nodes write it.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "aws/client.h"
#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"
#include "node/etcd/cluster_groups.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/settings.h"
#include "node/swarm/swarm.h"
#include "records/cluster/machines.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

inline constexpr const char* kMachinePrefix = "terrace/nodes/";  // in etcd, with the id behind it
inline constexpr size_t kMaxMachineBytes = 16U << 10U;           // of one entry

Machine machine_of(const Settings& settings, int64_t booted);
// Returns Machine::booted, from a file in /run that the first call after a boot writes. Returns 0 if that fails.
int64_t boot_time(FileSystem& files, const std::string& root);
// Reads the registry. Any node can write any entry, so an entry proves nothing. Skips those that are damaged, too large
// or under another node's key.
Task<Result<std::vector<Machine>>> registered_machines(EtcdClient& etcd, std::string endpoint);

// Keeps the machines that a group lists, and gives them the role, address and zone that AWS reports.
std::vector<Machine> listed_machines(std::vector<Machine> machines, const GroupListing& listing);

// Keeps this node in the registry, and repairs its entry if somebody else changes or deletes it.
class Registration {
 public:
  // `endpoints` gives where etcd may be asked now. `aws` tells how far this node's clock is off.
  Registration(Loop& loop, EtcdClient& etcd, const aws::Client& aws,
               std::function<std::vector<std::string>()> endpoints, Machine me, Log& log)
      : loop_(loop), etcd_(etcd), aws_(aws), endpoints_(std::move(endpoints)), me_(std::move(me)), log_(log) {}
  Task<void> keep();
  const Machine& machine() const { return me_; }
  bool registered() const { return lease_ != 0; }
  // Adds the swarm status to this node's entry. Writes it immediately if the node is registered.
  Task<Status<>> report(SwarmStatus status);
  // The next renewal writes it.
  void set_condition(NodeCondition condition) { me_.condition = std::move(condition); }
  void set_versions(NodeVersions versions) { me_.versions = std::move(versions); }

 private:
  Task<Status<>> renew(std::string endpoint);
  Task<Status<>> write(std::string endpoint);
  void observe_self(bool was_registered);

  Loop& loop_;
  EtcdClient& etcd_;
  const aws::Client& aws_;
  std::function<std::vector<std::string>()> endpoints_;
  Machine me_;
  Log& log_;
  std::optional<Duration> restarted_until_;  // monotonic; not set until etcd was asked for an earlier registration
  uint64_t lease_ = 0;
};

}  // namespace terrace::node
