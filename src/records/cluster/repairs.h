// The durable state of auto-repair, one object in the bucket. Workers can write every key in etcd, but not this object.
// The node of etcd's leader and `terrace autorepair` change it, both with conditional writes.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "records/storage/document.h"

namespace terrace::inline records {

inline constexpr const char* kAllNodes = "all";  // the key of the pause that covers the whole cluster

// Why a failed node is not being replaced.
enum class RepairHold : uint8_t {
  kNone,
  kPaused,
  kRestoring,
  kResponds,  // something other than the registry shows that it runs
  kOutage,    // its zone or group fails as a whole
  kRebooting,
  kVolumes,
  kDataUnknown,
  kProtected,
  kSuspended,
  kStopped,  // a replacement has failed, too
  kBooting,
  kWaiting,  // it has not failed for long enough
  kRolling,
  kEtcdQuorum,
  kSwarmQuorum,
  kGroupChanging,
  kDenied,
  kQueued,
  kHandover,  // it gives or takes a data disk
  kOther,     // written by a later version
};
const char* to_string(RepairHold hold);  // "etcd_quorum"

struct FailedNode {
  std::string instance;
  std::string role;
  RepairHold hold = RepairHold::kOther;
  bool operator==(const FailedNode&) const = default;
};

struct NodeReplacement {
  enum class State : uint8_t {
    kPending,    // until a successor is healthy. No other node is replaced meanwhile
    kDone,       // a successor became healthy, or the group needs none
    kFailed,     // no successor became healthy. No other node of the role is replaced until one does
    kDismissed,  // it failed, and an operator has resumed auto-repair
  };
  std::string instance;
  std::string role;
  std::string reason;  // "It was silent for 10 minutes."
  int64_t time_s = 0;
  State state = State::kPending;
  std::string successor = {};
  std::set<std::string> peers = {};  // the role's instances before the replacement; empty once it has ended
  bool operator==(const NodeReplacement&) const = default;
};
const char* to_string(NodeReplacement::State state);  // "pending"

struct RepairPause {
  std::string who;
  std::string why;
  int64_t time_s = 0;
  bool operator==(const RepairPause&) const = default;
};

// The local volumes and writable bind mounts that tasks have used, by instance.
using NodeVolumes = std::map<std::string, std::set<std::string>>;

struct RepairRecord {
  std::map<std::string, RepairPause> pauses;  // by instance, or kAllNodes
  std::string leader;                         // the instance that found `failed`; empty if there are none
  std::vector<FailedNode> failed;
  std::vector<NodeReplacement> replacements;  // oldest first
  NodeVolumes volumes;
  bool operator==(const RepairRecord&) const = default;
};

// Ends all pauses, and forgets the failures that have stopped auto-repair.
void resume_repairs(RepairRecord& record);

// `terrace roll` rewrites this while it runs.
struct RollNotice {
  int64_t until_s = 0;  // no node is replaced before this time
};

void describe(Fields& fields, RepairRecord& record);
void describe(Fields& fields, RollNotice& notice);

}  // namespace terrace::inline records
