// What the etcd nodes store so that they can restore a snapshot without an operator. They change it with conditional
// writes. Times are seconds since 1970.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records/cluster/etcd.h"
#include "records/storage/document.h"

namespace terrace::inline records {

inline constexpr int64_t kAutomaticRestoreInterval_s = int64_t{6} * 3600;

// Why a node without data does not restore a snapshot by itself.
enum class RestoreHold : uint8_t {
  kNone,
  kNotTerminated,  // an instance that may have the data was not seen terminated
  kUnreadable,     // an object in the bucket
  kPaused,
  kTooSoon,
  kNoSnapshot,  // none that loads
  kOther,       // written by a later version
};

struct RestoreWait {
  uint64_t generation = 0;  // of the cluster that has no quorum
  RestoreHold hold = RestoreHold::kNone;
  std::set<std::string> names = {};  // the instances, the object, the pause, or the snapshots that the hold is about
  bool operator==(const RestoreWait&) const = default;
};

// It is stored before the marker is replaced, which may not happen.
struct AutomaticRestore {
  uint64_t generation = 0;
  int64_t time = 0;
  std::string instance;
  std::string snapshot;                    // its key
  std::set<std::string> passed_over = {};  // newer snapshots that did not load
  bool is_confirmed = false;               // a node has seen that the marker names its cluster
  bool operator==(const AutomaticRestore&) const = default;

  bool has_happened(const std::optional<Marker>& marker) const {
    return is_confirmed || (marker && marker->generation == generation && marker->seed == instance);
  }
};

struct EtcdRecovery {
  std::set<std::string> terminated = {};  // as EC2 has shown. It forgets an instance after about an hour
  std::set<std::string> removed = {};     // a quorum went on without them, and they have left the group
  RestoreWait wait = {};
  std::vector<AutomaticRestore> restores = {};  // the last ones, the oldest first
  bool operator==(const EtcdRecovery&) const = default;

  // Returns when the cluster of this generation may be restored automatically; 0 if there was no such restore. One that
  // may have happened counts.
  int64_t next_restore(uint64_t generation) const;
};

void describe(Fields& fields, EtcdRecovery& recovery);

}  // namespace terrace::inline records
