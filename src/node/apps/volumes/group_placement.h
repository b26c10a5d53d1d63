// Places the groups of an application: decides which copy of each volume each service gets, and adds the copies that
// are missing. All services of a group share the first copies, on one node. Further replicas get copies of their own.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/apps/volumes/node_choice.h"

namespace terrace::node {

// Why a group is left as it was.
struct Obstacle {
  enum Kind : uint8_t {
    kMissingData,  // `volumes` would be empty, although their data is known
    kConflict,     // its copies are on nodes where it can't run together
    kNoNode,
    kUnknownBackups,
  };
  Kind kind;
  std::string why;                     // a sentence without its capital and its period
  std::set<std::string> volumes = {};  // of kMissingData
  std::string command = {};            // that removes it; may be empty
  bool may_pass = false;               // without an operator
  bool fits_new_worker = false;
  std::set<std::string> services = {};
};

struct PlacementRequest {
  std::string app;
  VolumeUsers users;
  std::set<std::string> empty_volumes = {};  // may be created, whatever is known of them
  bool is_change = false;  // an operator's, which a renamed volume or a folder left behind can still stop
  std::map<std::string, uint64_t> restored = {};  // the sizes of the new volumes that a restore is about to fill
  std::set<std::string> external = {};
  std::set<std::string> accepted = {};  // may be used, although their first start was cut off
};

std::vector<Obstacle> place_groups(const VolumeView& view, const PlacementRequest& request, VolumeLedger& ledger);

}  // namespace terrace::node
