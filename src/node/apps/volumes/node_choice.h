// Chooses the node for a group's volumes. Deploys, restores and moves all ask this pure function.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "app/volumes/users.h"
#include "base/result.h"
#include "node/apps/volumes/volume_view.h"

namespace terrace::node {

struct NodeNeed {
  VolumeUsers users = {};  // each with the replicas that it has on this node
  uint64_t bytes = 0;
  std::map<Place, std::string> forbidden = {};  // each with a predicate such as "is leaving"
  std::set<std::string> avoided = {};           // the instances that are the last choice
  std::string only = {};                        // the one instance to consider; empty for all
  VolumeUsers neighbors = {};  // of the application. The ledger's places count for them, even before they have tasks
};

struct NoNode {
  std::string why;        // a sentence without its capital and its period
  bool may_pass = false;  // a node that is not ready would do
  bool fits_new_worker = false;
};

// Returns the place of a ready node that meets the constraints, and has room for the reservations and the data. It
// prefers a worker, then a disk that is not nearly full, then few volumes, and then free space.
Result<Place, NoNode> choose_node(const VolumeView& view, const VolumeLedger& ledger, const NodeNeed& need);

// Returns the room in a place, unless no node has reported that.
std::optional<uint64_t> free_disk_bytes(const VolumeView& view, const Place& place);

// Returns how many tasks of the user fit on the node with that place, next to those of other services.
uint64_t room_for(const VolumeView& view, const VolumeUser& user, const Place& place);

}  // namespace terrace::node
