// The services that have local volumes or writable bind mounts, and the groups that their volumes connect.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "app/composition.h"
#include "docker/docker_view.h"
#include "records/apps/apps.h"

namespace terrace::inline app {

// A replicated service or job. The tasks of a global service belong to their nodes anyway.
struct VolumeUser {
  std::string app;
  std::string name;
  std::set<std::string> volumes = {};
  std::map<std::string, std::string> mounts = {};  // those volumes, by their paths in the container
  uint64_t replicas = 0;                           // at most 1 for a job
  std::vector<std::string> constraints = {};       // without its holds
  Resources reserved = {};
  std::set<std::string> ports = {};  // in host mode
  uint64_t per_node = 0;             // how many of its tasks one node can have
  bool is_idle = false;              // only its runs have tasks
  bool is_colocated = false;

  uint64_t wanted_nodes() const { return is_colocated || replicas == 0 ? 1 : replicas; }
};
using VolumeUsers = std::vector<VolumeUser>;

// Returns whether a name in the ledger is that of a volume, and not a path or a template.
bool is_named_volume(const std::string& name);
// Returns the replicas that a service is to have when no job stops it.
uint64_t wanted_replicas(const Service& service);

// Returns the mounts of a version's service as Docker will have them.
TaskSpec mounts_in(const std::string& app, const Composition& composition, const AppService& service);
// Returns those of TaskSpec::volumes that the task can write to.
std::set<std::string> written_volumes_of(const TaskSpec& task);

// Return the users of an application: those in Docker, and those of a version.
VolumeUsers users_in(const std::vector<Service>& services, const std::string& app);
VolumeUsers users_in(const Composition& composition, const std::string& app, const Scales& scales);
// Returns null if the service is not among them.
const VolumeUser* find_user(const VolumeUsers& users, const std::string& name);

std::set<std::string> volumes_of(const VolumeUsers& users);
std::set<std::string> names_of(const VolumeUsers& users);

// Only named volumes connect services. A path may stand for another folder on each node, such as /var/log.
std::vector<VolumeUsers> groups_of(const VolumeUsers& users);

}  // namespace terrace::inline app
