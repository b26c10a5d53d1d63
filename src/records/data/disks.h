// The data disks that outlive their nodes. The swarm leader's book has only intent: EC2 says where a volume is. Times
// are seconds since 1970.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "records/cluster/swarm.h"
#include "records/data/volumes.h"
#include "records/storage/document.h"

namespace terrace::inline records {

// The tag of the leader's snapshots, next to Cluster and Role. Its value says why the snapshot was taken.
inline constexpr const char* kSnapshotTag = "TerraceSnapshot";
inline constexpr int64_t kLastSnapshotSeconds = int64_t{7} * 24 * 3600;  // how long it outlives its disk

enum class DiskState : uint8_t {
  kKept,        // its node has it
  kWaiting,     // its node is gone, and no other can take it yet
  kMoving,      // to its successor
  kLost,        // EC2 has no usable volume. Only its snapshot is left
  kRetiring,    // no copy needs it. It is deleted after a last snapshot
  kSuperseded,  // only an operator deletes it
  kDeleted,     // only its last snapshot is left
};
const char* to_string(DiskState state);  // "kept"

// The steps of a move, in their order. Most moves skip some.
enum class DiskStep : uint8_t {
  kNone,
  kFree,      // until it is detached from the node that is gone
  kSnapshot,  // for another zone
  kCreate,    // a volume from that snapshot
  kClear,     // the successor releases its own disk
  kRelease,   // the old node releases the disk, if it lives
  kAttach,
  kMount,  // until the successor reports its volumes
};
const char* to_string(DiskStep step);  // "attach"

struct DiskSnapshot {
  std::string id;    // empty for none
  int64_t time = 0;  // when it began
  bool operator==(const DiskSnapshot&) const = default;
};

struct DiskMove {
  DiskStep step = DiskStep::kNone;
  int64_t since = 0;         // of the step
  std::string successor;     // an instance
  std::string zone;          // the successor's
  std::string own = {};      // the volume that the successor has set aside
  std::string token = {};    // of CreateVolume
  std::string copy = {};     // the volume that was created in that zone
  std::string request = {};  // the ID of the DiskRequest that asked for it
  bool operator==(const DiskMove&) const = default;
};

struct KeptDisk {
  std::string volume;  // its ID. Empty while an operator's recovery has only `snapshot`
  Place place;         // of its copies in the ledger: the instance that has it, or had it last
  std::string role;
  std::string zone;
  uint64_t gib = 0;
  DiskState state = DiskState::kKept;
  int64_t since = 0;  // in this state

  bool is_protected = false;  // EC2 has shown that it outlives its instance
  // Its node has not said which of its two disks has the volumes, as agents up to 0.4.0 don't. So both are kept.
  std::string spare = {};
  std::set<std::string> outside = {};  // the copies in `place` whose files are on another disk
  DiskSnapshot snapshot = {};          // the newest that is complete

  DiskMove move = {};
  Place former = {};                            // whose copies the ledger has yet to give to `place`
  int64_t arrived = 0;                          // when its last move ended
  int64_t freed = 0;                            // when it was seen detached after its last write
  int64_t missed = 0;                           // since when EC2 does not list it, or `move.copy`
  int64_t given_up = 0;                         // until when its data may go with its node
  std::map<std::string, int64_t> avoided = {};  // the successors that have failed, each with the time

  // For people: what it waits for or what is wrong, as sentences, and the command that helps. Both may be empty.
  std::string why = {};
  std::string command = {};
  bool needs_operator = false;  // nothing will change by itself
  bool operator==(const KeptDisk&) const = default;

  // Returns whether it has the data of the copies in `place`, and a node has it or will get it.
  bool has_copies() const { return state == DiskState::kKept || is_away(); }
  bool is_away() const { return state == DiskState::kWaiting || state == DiskState::kMoving; }
};

struct DiskEvent {
  int64_t time = 0;
  // kept, waiting, the step that begins, arrived, failed, lost, superseded, retiring or deleted
  std::string kind;
  std::string volume;
  std::string instance;  // its place before the event
  std::string text;      // a sentence
  bool operator==(const DiskEvent&) const = default;
};

struct DiskOutcome {
  bool has_ended = false;
  std::string error = {};  // sentences; empty on success
  bool operator==(const DiskOutcome&) const = default;
};

struct DiskBook {
  std::vector<KeptDisk> disks = {};
  DiskOrders orders = {};
  std::map<std::string, int64_t> tried = {};         // when each of the last calls to EC2 was made
  std::map<std::string, std::string> unkept = {};    // why an instance with copies has no kept disk, as a sentence
  std::map<std::string, DiskOutcome> outcomes = {};  // of the requests that the leader has taken, by ID
  std::vector<DiskEvent> events = {};                // the last ones, the oldest first
  bool operator==(const DiskBook&) const = default;

  // Returns the disk that has the copies of a place or has lost them, or null.
  const KeptDisk* disk_of(const Place& place) const;
  // Returns those of `volumes` that a termination of the instance would lose.
  std::set<std::string> at_risk(const std::string& instance, std::set<std::string> volumes) const;
  // Returns whether the instance gives or takes a disk now.
  bool is_in_handover(const std::string& instance) const;
};

struct DiskRequest {
  enum Kind : uint8_t {
    kHandOver,  // from a running node to `successor`, in the same zone
    kRecover,   // the instance is being terminated. Continue from `snapshot`, or without one give up the copies
    kGiveUp,    // if the instance is terminated within an hour, its copies are lost, and its disk retires
  };
  std::string id;
  Kind kind = kHandOver;
  std::string instance;
  int64_t time = 0;
  std::string successor = {};
  std::string snapshot = {};
  bool operator==(const DiskRequest&) const = default;
};

// Only operators write these. Each write drops the requests that are older than a day, and is followed by a
// Notification. The leader refuses a request that it first sees after ten minutes.
struct DiskRequests {
  std::vector<DiskRequest> requests = {};
  bool operator==(const DiskRequests&) const = default;
};

struct DiskSettings {
  uint64_t snapshot_minutes = 15;  // 0 for no regular snapshots
};

// Returns whether a folder of a worker is on its data disk.
bool is_on_data_disk(const std::string& folder);

void describe(Fields& fields, DiskBook& book);
void describe(Fields& fields, DiskRequests& requests);
void describe(Fields& fields, DiskSettings& settings);

}  // namespace terrace::inline records
