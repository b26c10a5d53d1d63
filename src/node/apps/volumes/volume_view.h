// What the swarm leader sees of the cluster when it decides on volumes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "app/volumes/copies.h"
#include "node/apps/tasks/volumes.h"
#include "node/apps/tasks/worker_report.h"
#include "records/data/backups.h"
#include "records/data/disks.h"

namespace terrace::node {

// Which node can reach a place.
struct Reach {
  enum Kind : uint8_t {
    kOneNode,      // which takes tasks
    kNoneForNow,   // also if that is all that is known
    kAway,         // its disk has left its node, or soon will, and goes to another
    kNoneForGood,  // its data is lost
  };
  Kind kind;
  std::string instance;   // that has the place, or had it last
  const SwarmNode* node;  // of that instance, in whatever state; null if the swarm has none, and if it is gone

  bool is_ready() const { return kind == kOneNode; }
  bool is_away() const { return kind == kAway; }
  bool is_gone() const { return kind == kNoneForGood; }
};

// `gone` are the instances that will not return.
Reach reach_of(const Place& place, const DockerView& docker, const std::set<std::string>& gone = {},
               const DiskBook* disks = nullptr);

struct VolumeView {
  int64_t now;  // seconds since 1970
  const DockerView& docker;
  const AppRecords& records;
  const WorkerReports& reports;
  const std::set<std::string>& gone;  // the instances that will not return
  const AppBackups* backups;          // null while they are unknown
  VolumePolicy policy = {};
  const DiskBook* disks = nullptr;  // without it, no disk outlives its node

  bool is_deployed(const std::string& app) const;
  bool is_settled(const std::string& app) const;  // no deploy or removal is going on
  std::string request_of(const std::string& app) const;
  std::vector<const Service*> services_of(const std::string& app) const;

  Reach reach(const Place& place) const { return reach_of(place, docker, gone, disks); }
  const KeptDisk* disk_of(const Place& place) const { return disks == nullptr ? nullptr : disks->disk_of(place); }
  // Returns null if the swarm has no such node.
  const SwarmNode* node_of(const std::string& instance) const;
  // Returns null unless a node reports the volumes of that place.
  const VolumeInventory* inventory_of(const Place& place) const;
  std::optional<uint64_t> bytes_of(const std::string& volume, const Place& place) const;

  // Returns the newest backup that a restore could fill the copy from, or null.
  const AppBackup* backup_for(const VolumeCopy& copy) const;
};

}  // namespace terrace::node
