// Which nodes hold data of applications. Docker forgets a node's tasks soon after the node is lost, so every etcd node
// watches them all the time.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "docker/docker_view.h"
#include "node/etcd/cluster_groups.h"
#include "node/repair/repair.h"

namespace terrace::node {

// One poll of the swarm. All nodes are named by their instances.
struct SwarmSurvey {
  Duration time{0};  // monotonic: when the poll began
  std::set<std::string> joined;
  std::set<std::string> ready;
  std::set<std::string> reachable_managers;
  int managers = 0;
  NodeVolumes volumes;
};

SwarmSurvey survey_of(const std::vector<SwarmNode>& nodes, const std::vector<SwarmTask>& tasks,
                      const GroupListing& listing);

class VolumeWatch {
 public:
  // `survey` is null if the swarm did not respond.
  void observe(const RepairPolicy& policy, Duration now, const GroupListing& listing, const SwarmSurvey* survey);
  // Adds volumes that are known from elsewhere.
  void remember(const NodeVolumes& volumes, Duration now);

  const NodeVolumes& volumes() const { return volumes_; }
  // Returns whether no task can have run on the instance unnoticed.
  bool has_watched(const std::string& instance) const { return watched_.contains(instance); }

 private:
  NodeVolumes volumes_;
  std::set<std::string> watched_;
  std::map<std::string, Duration> listed_;  // when each instance was last in its group
  std::optional<Duration> surveyed_;
  Duration since_{0};          // the start of the surveys without a gap
  bool has_baseline_ = false;  // `listed_` has all instances that are older than these surveys
};

}  // namespace terrace::node
