// The state of a node's disks. terrace-disks.service finds and formats the volumes, and systemd mounts them; the agent
// only checks them, and retries the mounts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

inline constexpr const char* kEtcdDiskPath = "/var/lib/etcd";
inline constexpr const char* kEtcdMountUnit = "var-lib-etcd.mount";

struct DiskUsage {
  uint64_t size_bytes = 0;
  uint64_t available_bytes = 0;
  double used = 0;  // from 0 to 1: of the space as df counts it, or of the inodes if that is more
  bool read_only = false;
};

struct Disk {
  std::string label;               // "docker", "data" or "system"
  std::string path;                // on the node
  std::string mount_unit;          // empty for the system's disk
  std::optional<DiskUsage> usage;  // nullopt if it is not mounted
};

std::optional<DiskUsage> disk_usage(const std::string& path);
bool is_mount_point(FileSystem& files, const std::string& path);

// `report` is what terrace-disks.service wrote about the volume: a code and a sentence, or nothing.
std::optional<NodeProblem> disk_problem(const Disk& disk, const std::string& report);

class NodeDisks {
 public:
  NodeDisks(FileSystem& files, std::string root) : files_(files), root_(std::move(root)) {}

  // Checks the system's disk, and each disk that has a mount unit. etcd's disk also counts once it was mounted.
  // With `changes_disk`, a missing data disk is no problem.
  void refresh(bool changes_disk = false);
  const std::vector<Disk>& disks() const { return disks_; }
  const std::vector<NodeProblem>& problems() const { return problems_; }

 private:
  FileSystem& files_;
  std::string root_;
  bool saw_etcd_disk_ = false;
  std::vector<Disk> disks_;
  std::vector<NodeProblem> problems_;
};

}  // namespace terrace::node
