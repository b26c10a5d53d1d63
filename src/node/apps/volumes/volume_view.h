// What the swarm leader sees of the cluster when it decides on volumes.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "app/volumes/copies.h"
#include "node/apps/tasks/volumes.h"
#include "node/apps/tasks/worker_report.h"
#include "records/backups.h"

namespace terrace::node {

struct VolumeView {
  int64_t now;  // seconds since 1970
  const DockerView& docker;
  const AppRecords& records;
  const WorkerReports& reports;
  const std::set<std::string>& gone;  // the instances that will not return
  const AppBackups* backups;          // null while they are unknown
  VolumePolicy policy = {};

  bool is_deployed(const std::string& app) const;
  bool is_settled(const std::string& app) const;  // no deploy or removal is going on
  std::string request_of(const std::string& app) const;
  std::vector<const Service*> services_of(const std::string& app) const;

  // Returns null if the swarm has no such node.
  const SwarmNode* node_of(const std::string& instance) const;
  bool is_ready(const std::string& instance) const;
  // Returns null unless the instance reports its volumes.
  const VolumeInventory* inventory_of(const std::string& instance) const;
  std::optional<uint64_t> bytes_of(const std::string& volume, const std::string& instance) const;

  // Returns the newest backup that a restore could fill the copy from, or null.
  const AppBackup* backup_for(const VolumeCopy& copy) const;
};

}  // namespace terrace::node
