// Decides whether a rollout may go to Docker, and with which copies of its volumes. A pure function.
#pragma once

#include <set>
#include <string>

#include "node/apps/volumes/group_placement.h"

namespace terrace::node {

// Which nodes the swarm can still get.
struct NodeSupply {
  bool is_joining = false;  // a group has nodes that are not in the swarm yet
  bool can_grow = false;    // the swarm leader may add workers
};

struct RolloutRefusal {
  std::string why;  // with the advice
  bool is_retryable = false;
  bool needs_worker = false;

  std::set<std::string> missing_volumes = {};
};

// Returns the target's scales, with 0 for each service that is stopped.
Scales scales_in_effect(const AppRecord& record, const Composition& composition);

// Returns the request for the rollout of `record`, whose version is `composition`.
PlacementRequest placement_request(const std::string& app, const Composition& composition, const DesiredApp& desired,
                                   const AppRecord& record);

// An obstacle stops only a change of its own group. Otherwise the group's tasks wait, and the rest is deployed.
Result<VolumeLedger, RolloutRefusal> place_rollout(const VolumeView& view, VolumeLedger ledger,
                                                   const PlacementRequest& request, NodeSupply supply);

// Returns the command that lets an application start with empty volumes.
std::string create_command(const std::string& app, const std::set<std::string>& volumes);

}  // namespace terrace::node
