// What the swarm leader sees when it decides on data disks, and the calls to EC2 that it can choose.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "node/apps/volumes/volume_view.h"
#include "node/swarm/disk_nodes.h"
#include "records/data/data_jobs.h"
#include "records/data/disks.h"

namespace terrace::node {

struct EbsVolume {
  enum State : uint8_t { kCreating, kAvailable, kAttaching, kAttached, kDetaching, kDeleting, kError };
  State state = kAvailable;  // kDetaching includes "busy"
  std::string zone = {};
  uint64_t gib = 0;
  std::string instance = {};  // of its attachment
  std::string device = {};    // without "/dev/": "xvdc"
  bool is_deleted_on_termination = false;
};

struct EbsSnapshot {
  enum State : uint8_t { kPending, kComplete, kError };
  std::string id;
  std::string volume;
  State state = kPending;
  int64_t time = 0;         // when it began
  std::string reason = {};  // the value of kSnapshotTag
};

// EC2's answers, which may be some seconds out of date.
struct DiskFacts {
  std::map<std::string, EbsVolume> volumes;  // by ID: those of the book, and those of the instances in question
  std::vector<EbsSnapshot> snapshots;        // the leader's own, of the book's volumes
};

struct DiskCall {
  enum Kind : uint8_t {
    kKeep,  // turns DeleteOnTermination off for `device` of `instance`
    kDetach,
    kForceDetach,
    kAttach,    // as /dev/xvdc
    kSnapshot,  // `token` is its reason
    kCreate,    // a volume of `snapshot` in `zone`. The same `token` gives the same volume
    kDelete,
    kDeleteSnapshot,
  };
  Kind kind;
  std::string volume = {};
  std::string instance = {};
  std::string device = {};
  std::string snapshot = {};
  std::string zone = {};
  std::string token = {};
};

class DiskCloud {
 public:
  virtual ~DiskCloud() = default;
  // Describes these volumes with their snapshots, and the volumes that are attached to `instances`.
  virtual Task<Result<DiskFacts>> describe(std::set<std::string> volumes, std::set<std::string> instances) = 0;
  // Returns the ID of a created volume. Fails with kDenied if IAM refuses, and with kRefused if the call has certainly
  // had no effect for another reason. After any other error it may have worked.
  virtual Task<Result<std::string>> call(DiskCall call) = 0;
};

// Only the simulation turns a rule off, to show that it is needed.
struct DiskPolicy {
  bool keep_before_start = true;
  bool wait_for_release = true;
  bool carry_fresh_snapshot = true;
  bool snapshot_before_deletion = true;
  bool wait_for_inventory = true;
};

struct DiskView {
  const VolumeView& swarm;
  const VolumeLedger& ledger;  // as it is stored
  const DataBook& jobs;
  const GroupListing& groups;
  const std::set<std::string>& terminated;  // the instances that EC2 calls so
  const DiskFacts& facts;
  const DiskAnswers& answers;
  const std::set<Place>& wanted;  // the places that are about to get their first copies
  const DiskRequests& requests;
  DiskSettings settings = {};
  DiskPolicy policy = {};
};

}  // namespace terrace::node
