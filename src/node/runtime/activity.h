// Whether an etcd node has reason to expect requests in the bucket. It polls quickly for a while after each sign of
// activity, and slowly otherwise. An operator's command wakes it with an instance tag, which instance metadata shows
// at no cost.
#pragma once

#include <optional>
#include <string>

#include "base/loop.h"
#include "node/runtime/instance_metadata.h"

namespace terrace::node {

inline constexpr const char* kWakeTag = "TerraceWake";  // each new value wakes the node

class Activity {
 public:
  // The start of the agent counts as activity.
  explicit Activity(Loop& loop) : loop_(loop), noted_(loop.clock().monotonic()) {}

  // Polls instance metadata for the wake tag, for ever.
  Task<void> watch(InstanceMetadata& metadata);
  // Polls it once.
  Task<void> poll(InstanceMetadata& metadata);

  void note() { noted_ = loop_.clock().monotonic(); }
  bool is_recent() const;
  // Returns whether the node may poll slowly: there was no recent activity, and an operator can wake it.
  bool may_sleep() const { return shows_tags_ && !is_recent(); }
  // Returns how often a leader rewrites a report that has not changed.
  Duration report_interval() const;

 private:
  Loop& loop_;
  Duration noted_;           // monotonic
  bool shows_tags_ = false;  // instance metadata does so only if the launch template allows it
  std::optional<std::string> wake_;
};

}  // namespace terrace::node
