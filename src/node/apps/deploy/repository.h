// The applications of the repository: each folder under stacks/ in the node's checkout (node/boot/application_sync.h).
// The swarm leader turns them into versions in the bucket, as if an operator had deployed them.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "records/apps/app_changes.h"

namespace terrace::node {

struct RepositoryView {
  bool exists = false;                           // the checkout; nothing changes without one
  std::map<std::string, AppFiles> applications;  // the files of each version
  // A hash of the files in each folder. Old and new agents agree on it, so an upgrade deploys nothing again.
  std::map<std::string, std::string> revisions;
  std::vector<std::string> problems;  // of invalid folders, whose deployed applications keep running
  std::vector<std::string> broken;    // names of those folders
};

// Reads the checkout. `folder` is the symbolic link to its current version.
RepositoryView read_repository(FileSystem& files, const std::string& folder,
                               const std::function<Variables(const std::string& app)>& variables,
                               const std::string& container_network = {});

// One change of the desired state that makes the cluster follow the repository.
struct RepositoryChange {
  std::string name;
  AppChange change;  // without its time
  AppFiles files;    // of the version; empty for a removal
};
// Returns the changes for `view`. `may_change` is false while this node's checkout may be older than the one that was
// last deployed: then only new applications are added.
std::vector<RepositoryChange> changes_of(const RepositoryView& view, const AllChanges& all, bool may_change,
                                         std::vector<std::string>* problems);

}  // namespace terrace::node
