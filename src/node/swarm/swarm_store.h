// Keeps the swarm's state where workers cannot write it: in the bucket. etcd has a copy, whose changes tell the nodes
// when to read the bucket. Old agents know only that key, so it is the state for as long as an etcd node runs one.
#pragma once

#include <optional>
#include <string>

#include "base/clock.h"
#include "node/swarm/swarm_registry.h"
#include "records/store.h"

namespace terrace::node {

class SwarmStore {
 public:
  SwarmStore(const Clock& clock, SwarmRegistry& registry, DurableStore& bucket, SwarmPolicy policy, bool is_etcd)
      : clock_(clock), registry_(registry), bucket_(bucket), policy_(policy), is_etcd_(is_etcd) {}

  // Reads the key. Reads the bucket if the key has changed, or with `confirm`. Returns whether `confirm` was honored.
  Task<bool> poll(bool confirm);
  // Sets the view's state from the last poll. The view's peers decide whether the key or the bucket counts.
  void fill(SwarmView* view);
  // Replaces the state of the last fill(), unless another node has changed it.
  Task<Status<>> write(SwarmState state);
  // On an etcd node, repairs the copy in etcd. Hands the state back to etcd if an old agent has joined the etcd group.
  Task<Status<>> publish();

 private:
  struct Object {
    std::optional<SwarmState> state;  // nullopt if the object is missing, or says that the state is in etcd
    StoredObject stored;
  };
  Task<bool> load();
  Task<Status<>> after_write(Task<Status<>> request);
  bool is_in_etcd(const SwarmView& view) const;

  const Clock& clock_;
  SwarmRegistry& registry_;
  DurableStore& bucket_;
  SwarmPolicy policy_;
  bool is_etcd_;

  bool etcd_responds_ = false;
  SwarmRegistry::Key key_;
  std::optional<SwarmState> key_state_;  // nullopt if the key is missing or damaged

  std::optional<Object> object_;    // nullopt until it has been read
  std::string error_;               // of the last attempt to read it
  std::optional<Duration> loaded_;  // the time of that attempt
  bool is_stale_ = true;            // it may have changed since
  bool was_in_bucket_ = false;

  bool in_etcd_ = false;  // both as of the last fill()
  bool has_old_agents_ = false;
  uint64_t changes_ = 0;  // of the state, as this node saw them
};

}  // namespace terrace::node
