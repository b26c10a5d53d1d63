// What an etcd node knows of the other nodes. AWS says which nodes exist, with their roles and addresses, and each node
// reports its own status. The registry in etcd only tells the leader which workers are worth asking.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "node/etcd/cluster_groups.h"
#include "node/swarm/disk_nodes.h"
#include "node/swarm/swarm_registry.h"

namespace terrace::node {

class SwarmPeers {
 public:
  SwarmPeers(Loop& loop, SwarmRegistry& registry, ClusterGroups& groups, SwarmPolicy policy)
      : loop_(loop), registry_(registry), groups_(groups), policy_(policy) {}

  // Sets the view's peers, and asks the other etcd nodes for their status. Returns whether the listing is current.
  // Without `confirm` it may be from a cache.
  Task<bool> list(SwarmStatus mine, bool confirm, SwarmView* view);
  // Adds what depends on the view's state: the managers that are gone, and on the leader the status of workers.
  Task<void> complete(SwarmView* view);
  // Lists the groups while a manager is missing from them. Runs apart from the polls, which Docker can block.
  Task<void> poll_absences(std::string me);
  Task<DiskAnswers> ask_for_disks(std::vector<SwarmPeer> peers);

 private:
  Task<void> read_registry();
  const SwarmPeer* registered(const std::string& instance) const;
  Task<void> ask_all(std::vector<SwarmPeer*> peers);
  Task<void> ask_next(std::vector<SwarmPeer*>* queue);
  Task<void> ask_workers(SwarmView* view);
  Task<void> find_gone(SwarmView* view);
  void count_absences(const std::string& me);
  void watch_strangers(const SwarmView& view);

  Loop& loop_;
  SwarmRegistry& registry_;
  ClusterGroups& groups_;
  SwarmPolicy policy_;
  std::shared_ptr<const GroupListing> listing_;                 // the last one that succeeded
  std::optional<std::map<std::string, SwarmPeer>> registered_;  // by instance; read at most once a poll
  std::vector<Member> silent_;                                  // managers that do not respond, and are not gone yet
  Absences absences_;
  std::set<std::string> gone_;
  std::map<std::string, Duration> strangers_;  // when entries appeared whose address the listing lacks
  bool has_new_stranger_ = false;
};

}  // namespace terrace::node
