// Keeps the swarm's state where workers cannot write it: in the bucket. etcd has a copy, whose changes tell the nodes
// when to read the bucket.
#pragma once

#include <optional>
#include <string>

#include "base/clock.h"
#include "node/swarm/swarm_registry.h"
#include "records/storage/store.h"

namespace terrace::node {

class SwarmStore {
 public:
  SwarmStore(const Clock& clock, SwarmRegistry& registry, DurableStore& bucket, bool is_etcd)
      : clock_(clock), registry_(registry), bucket_(bucket), is_etcd_(is_etcd) {}

  // Reads the key. Reads the bucket if the key has changed, or with `confirm`. Returns whether `confirm` was honored.
  Task<bool> poll(bool confirm);
  // Sets the view's state from the last poll.
  void fill(SwarmView* view);
  // Replaces the state of the last fill(), unless another node has changed it.
  Task<Status<>> write(SwarmState state);
  // On an etcd node, repairs the copy in etcd.
  Task<Status<>> publish();

 private:
  struct Object {
    std::optional<SwarmState> state;  // nullopt if the object is missing, or has none
    StoredObject stored;
  };
  Task<bool> load();

  const Clock& clock_;
  SwarmRegistry& registry_;
  DurableStore& bucket_;
  bool is_etcd_;

  bool etcd_responds_ = false;
  SwarmRegistry::Key key_;

  std::optional<Object> object_;    // nullopt until it has been read
  std::string error_;               // of the last attempt to read it
  std::optional<Duration> loaded_;  // the time of that attempt
  bool is_stale_ = true;            // it may have changed since

  uint64_t changes_ = 0;  // of the state, as this node saw them
};

}  // namespace terrace::node
