// The swarm's state, and each node's place in it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include "records/storage/document.h"

namespace terrace::inline records {

// Identifies the swarm that an engine's data belongs to. It is stored with that data, and lost with it.
struct SwarmRecord {
  std::string id;
  uint64_t generation = 0;  // grows with each new swarm, and when a manager continues alone
  bool operator==(const SwarmRecord&) const = default;
};

// Which data disk a node must have. A node without an order has the one that it was launched with.
struct DiskOrder {
  uint64_t number = 0;                // grows with each order. A node never goes back to a lower one
  std::string volume = {};            // to mount, and never to format; empty for none. The node releases any other
  std::set<std::string> images = {};  // to pull before the release, if that is quick
  bool operator==(const DiskOrder&) const = default;
};
using DiskOrders = std::map<std::string, DiskOrder>;  // by instance

// What a node says of its data disk.
struct DiskAnswer {
  std::string mounted = {};  // the volume's ID, by its serial; empty if there is none
  bool has_volumes = false;  // Docker's volumes are on that disk, and not on Docker's own
  bool is_btrfs = false;
  uint64_t order = 0;        // the number of the last order that it has stored
  bool is_released = false;  // it uses no data disk but that of this order, and will mount no other
  std::string error = {};    // a sentence, if it has the order's volume and can't mount it
  bool operator==(const DiskAnswer&) const = default;
};

// The cluster's current swarm. It is changed only by compare-and-swap.
struct SwarmState {
  std::string id;  // empty while a new one is formed
  uint64_t generation = 0;
  std::string forming;                          // the instance that forms it or continues alone, if any
  std::string token;                            // to join as a worker
  std::map<std::string, std::string> managers;  // addresses by instance
  std::set<std::string> orphans;                // instances that report an entry that the swarm does not have
  DiskOrders disks = {};                        // the leader's copy of DiskBook::orders
  bool operator==(const SwarmState&) const = default;
};

// The reason why a node is being drained. With kFinishing, it is only paused: see node/worker/task_finisher.h.
enum class Leaving : uint8_t { kNo, kScaleIn, kSpot, kReboot, kDisk, kFinishing };

// The swarm membership that a node reports for its engine.
struct SwarmMembership {
  SwarmRecord record;
  std::string node;  // the engine's node id; empty outside a swarm
  bool manager = false;
  bool operator==(const SwarmMembership&) const = default;
};

// The swarm status that a node reports.
struct SwarmStatus {
  std::optional<SwarmMembership> membership;  // nullopt until its engine has responded
  Leaving leaving = Leaving::kNo;
  bool has_secret_variables = false;    // always set, because a leader of 0.4.0 asks for it
  std::optional<DiskAnswer> disk = {};  // none from etcd nodes, and from agents up to 0.4.0
  bool operator==(const SwarmStatus&) const = default;
};

// Returns an empty string for kNo.
const char* to_string(Leaving leaving);

// The object in the bucket. Agents up to 0.4.0 have emptied it when one of 0.1.0 returned.
struct SwarmObject {
  std::optional<SwarmState> state;
};

void describe(Fields& fields, SwarmRecord& record);
void describe(Fields& fields, DiskOrder& order);
void describe(Fields& fields, SwarmState& state);
void describe(Fields& fields, SwarmObject& object);
// The members of a node's registry entry.
void describe(Fields& fields, SwarmStatus& status);

}  // namespace terrace::inline records
