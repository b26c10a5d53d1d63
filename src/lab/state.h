// The state of a running lab. The hub reconciles it with the emulated AWS, and the controls read and change it.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/json_fields.h"
#include "base/log.h"
#include "lab/machine.h"

namespace terrace::lab {

// An Auto Scaling group.
struct Group {
  std::string name;
  std::string role;
  // The instances that are not terminating, each with the template version that it was launched from.
  std::map<std::string, nlohmann::json> templates;
};

// A machine, and the hub's state for it between two polls.
struct ManagedNode {
  std::unique_ptr<Machine> machine;
  bool stays_down = false;  // the hub does not boot it again
  bool has_ended = false;   // it is off, and goes once it has no volumes
  std::optional<Duration> down_since;
  std::optional<Duration> responded_at;  // when its agent last responded to a poll
  bool reported_unhealthy = false;
  std::optional<Duration> leaves_until;  // set once its group is terminating it
  Duration hook_timeout{0};
  std::string heartbeats;       // the emulated AWS's count, as the hub read it last
  bool leaves_address = false;  // the group's next instance inherits its address
  std::optional<bool> was_healthy;
};

struct LabEvent {
  uint64_t number;
  std::string time;  // RFC 3339
  std::string text;
};

// Logs events, and keeps the latest ones for the controls.
class EventLog {
 public:
  EventLog(const Clock& clock, Log& log) : clock_(clock), log_(log) {}

  void add(const std::string& text) {
    events_.push_back(LabEvent{++count_, rfc3339(clock_.wall()), text});
    if (events_.size() > kCapacity) events_.pop_front();
    log_.write(LogLevel::kInfo, text);
  }
  // Returns the events, oldest first.
  const std::deque<LabEvent>& latest() const { return events_; }

 private:
  static constexpr size_t kCapacity = 500;

  const Clock& clock_;
  Log& log_;
  std::deque<LabEvent> events_;
  uint64_t count_ = 0;
};

using Groups = std::map<std::string, Group>;              // by name
using ManagedNodes = std::map<std::string, ManagedNode>;  // by instance id
using BrokenNodes = std::map<std::string, std::string>;   // by instance id: why no machine could be made

// Returns the group of an instance that is not terminating, or null.
inline const Group* group_with(const Groups& groups, const std::string& instance) {
  for (const auto& [name, group] : groups) {
    if (group.templates.contains(instance)) return &group;
  }
  return nullptr;
}

inline bool leads_etcd(const Machine& machine) {
  return machine.health() && flag_at(object_at(*machine.health(), "etcd"), "leader");
}

}  // namespace terrace::lab
