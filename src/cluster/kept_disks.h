// The operator's side of the data disks that outlive their nodes: the swarm leader's book, requests to that leader,
// and what EC2 has.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/cluster.h"
#include "cluster/reporter.h"

namespace terrace::cluster {

// Returns an empty book only if the cluster has none.
Result<DiskBook> read_disk_book(const Cluster& cluster);

// Stores the request with its time, and notifies the swarm leader. Returns its ID, which is new unless `request` has
// one. A request with a stored ID is not stored again. The errors are those of cluster/leader_requests.h.
Result<std::string> send_disk_request(const Cluster& cluster, Reporter& reporter, DiskRequest request);

// Returns nullopt until the swarm leader has taken the request.
std::optional<DiskOutcome> disk_outcome(const DiskBook& book, const std::string& id);

// Tells the swarm leader that the operator has given up the volumes of these instances, which are about to be
// terminated. Their disks would otherwise wait for another node.
Status<> give_up_disks(const Cluster& cluster, Reporter& reporter, const std::set<std::string>& instances);

// Returns the disk that is, or has set aside or copied, this EBS volume, or null.
const KeptDisk* disk_with_volume(const DiskBook& book, const std::string& volume);

// Returns whether a volume or a folder in the disk's place has its files on that disk.
bool is_on_disk(const KeptDisk& disk, const std::string& name);

// Returns "kept", "waiting for a node", "moving to i-0123 (attach)" and so on.
std::string disk_state_text(const KeptDisk& disk);

// Returns the command that deletes an EBS volume or a snapshot.
std::string deletion_command(const std::string& region, const std::string& profile, const std::string& id);

// `down` gives a volume this tag, with its own ID as the value. So a copy of the tag counts for nothing.
inline constexpr const char* kOwnDiskTag = "TerraceDisk";

struct TaggedVolume {
  std::string id;
  std::string role;
  std::string zone;
  std::string state;  // EC2's: creating, available, in-use or error
  std::string type;   // "gp3"
  uint64_t gib = 0;
  int64_t created = 0;
  std::string snapshot = {};  // from which it was made
  std::string instance = {};  // of its attachment
  std::string device = {};    // without "/dev/": "xvdc"
  bool is_deleted_on_termination = false;
  bool is_marked = false;  // by kOwnDiskTag
};

struct TaggedSnapshot {
  std::string id;
  std::string role;
  std::string volume;
  std::string state;  // EC2's: pending, completed or error
  uint64_t gib = 0;   // of its volume
  int64_t time = 0;
  bool is_leaders = false;  // it has kSnapshotTag
};

// These list what has the cluster's tag Cluster, and the tag Role of a node that runs tasks. A node's other disks have
// the same tags, and so may a user's copies. Volumes that are being deleted are left out.
Result<std::vector<TaggedVolume>> list_tagged_volumes(const Cluster& cluster);
Result<std::vector<TaggedSnapshot>> list_tagged_snapshots(const Cluster& cluster);
Task<Result<std::vector<TaggedVolume>, aws::ApiError>> read_tagged_volumes(aws::Backend& backend, std::string cluster);
Task<Result<std::vector<TaggedSnapshot>, aws::ApiError>> read_tagged_snapshots(aws::Backend& backend,
                                                                               std::string cluster);

}  // namespace terrace::cluster
