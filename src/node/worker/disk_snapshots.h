// Gives a backup on this node a btrfs snapshot of Docker's volumes, and deletes it again. The snapshot is the folder
// "disk" in a volume that only the backup mounts.
//
// The backup's container gets SIGUSR2 when the snapshot exists. It gets SIGHUP if there is none, and before the
// snapshot is deleted because the disk runs out of room.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/loop.h"
#include "base/processes.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

class DiskSnapshots {
 public:
  DiskSnapshots(Loop& loop, DockerEngine& docker, Processes& processes, FileSystem& files, Log& log)
      : loop_(loop), docker_(docker), processes_(processes), files_(files), warnings_(log) {}

  // Begins to take the snapshot, unless that has begun. `backup` is an entry of GET /containers/json.
  void take(const nlohmann::json& backup);
  // Returns whether the backup has its snapshot, or gets none.
  bool has_answered(const std::string& container) const { return answered_.contains(container); }
  // Begins to delete the snapshots that none of the running `backups` has, and those that the disk has no room for.
  Task<Status<>> release(nlohmann::json backups);

 private:
  Task<Status<>> find_leftovers();
  Task<void> create(std::string container, std::string folder);
  // `container` is empty if the snapshot's backup has ended.
  Task<void> drop(std::string container, std::string folder);
  Task<Status<>> replace_snapshot(std::string folder);
  Task<Status<>> delete_snapshot(std::string folder);
  Task<Status<>> btrfs(std::vector<std::string> arguments);
  Task<Status<>> signal(std::string container, std::string name);

  Loop& loop_;
  DockerEngine& docker_;
  Processes& processes_;
  FileSystem& files_;
  WarnOnce warnings_;
  std::set<std::string> answered_;  // containers
  std::set<std::string> folders_;   // of the volumes that may have a snapshot
  std::set<std::string> busy_;      // those of them whose snapshot is being created or deleted
  bool knows_leftovers_ = false;    // of an earlier agent
};

}  // namespace terrace::node
