// The kept disks and the snapshots of the roles that `down` destroys. No state has them, so it deletes them itself.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/kept_disks.h"

namespace terrace::cluster {

struct DiskRemains {
  std::set<std::string> roles = {};
  std::vector<TaggedVolume> volumes = {};
  std::vector<TaggedSnapshot> snapshots = {};
  std::map<std::string, std::string> notes = {};  // what the book says of a volume, by its ID
  std::set<std::string> places = {};              // the instances that the book has for the roles
  // Lines for what has the roles' tags, but may be a user's, or for what could not be listed.
  std::string staying = {};

  bool empty() const { return volumes.empty() && snapshots.empty(); }
};

// If IAM denies the lists, and the book has no disk of the roles, `staying` says so.
Result<DiskRemains> find_disk_remains(const Cluster& cluster, const std::set<std::string>& roles);

// Returns the indented lines that name what is deleted.
std::string remains_lines(const DiskRemains& remains);

// Tags the volumes as terrace's, so that a later run knows them without the book. Call it before the bucket is emptied.
Status<> mark_disk_remains(const Cluster& cluster, const DiskRemains& remains);

// Deletes the roles' volumes once they are detached, and then their snapshots, until EC2 lists none. That includes what
// the swarm leader creates meanwhile. The roles' groups must be gone. Warns of what stays.
Status<> delete_disk_remains(const Cluster& cluster, Reporter& reporter, const DiskRemains& approved);

}  // namespace terrace::cluster
