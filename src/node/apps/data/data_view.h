// What the jobs on the applications' data are decided from, and the questions that they ask of it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/apps/tasks/volumes.h"
#include "node/apps/versions/stack_settings.h"
#include "records/data_jobs.h"

namespace terrace::node {

using AppBackups = std::map<std::string, std::vector<AppBackup>>;  // by application, the oldest first

struct DataView {
  int64_t now;  // seconds since 1970
  const DockerView& docker;
  const VolumeLedger& ledger;
  const AppRecords& records;
  const StackSettings& stacks;
  const AppBackups* backups;  // null while they are unknown

  bool is_deployed(const std::string& app) const;
  bool is_settled(const std::string& app) const;  // no deploy or removal is going on
  bool has_database(const std::string& app) const;
  // Returns null if the swarm has no such node.
  const SwarmNode* node_of(const std::string& instance) const;
  bool is_ready(const std::string& instance) const;

  // Returns the services of an application in Docker. With `volumes`, only those that mount one of them.
  std::vector<const Service*> services_of(const std::string& app) const;
  std::vector<const Service*> users_of(const std::string& app, const std::set<std::string>& volumes) const;
  // Returns the volumes of an application that backups cover, by their instances.
  NodeVolumes volumes_of(const std::string& app) const;
  // Returns the covered volumes that the application has lost with their nodes.
  std::set<std::string> lost_volumes(const std::string& app) const;
  // Returns whether something writes to the volume that a job can't stop: another application, a job or a global
  // service.
  bool has_other_users(const std::string& app, const std::string& volume) const;
  // Returns the volumes that a move takes from the instance. One that can't move keeps the others there.
  std::set<std::string> movable_volumes(const std::string& app, const std::string& instance) const;
  // Returns the start of the newest backup with the volume, or 0.
  int64_t backed_up(const std::string& app, const std::string& volume) const;
};

// Returns whether a name in the ledger is that of a volume, and not a path or a template.
bool is_named_volume(const std::string& name);

// Returns the replicas that a service is to have when no job stops it.
uint64_t wanted_replicas(const Service& service);

}  // namespace terrace::node
