// The applications of the repository: each folder under stacks/ of the copy that the node keeps
// (node/boot/application_sync.h). The keeper turns them into versions in the bucket, as if somebody had deployed them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "node/apps/documents.h"

namespace terrace::node {

struct RepositoryView {
  bool is_there = false;  // the copy; without it nothing can be told
  std::map<std::string, AppFiles> applications;
  std::vector<std::string> problems;  // of folders that can't be deployed; those of `applications` that they had stay
  std::vector<std::string> broken;    // their names
};

// `folder` is the link to the version that counts.
RepositoryView read_repository(FileSystem& files, const std::string& folder, const Variables& variables);

// What has to be asked for so that the cluster runs what the repository has. `may_change` is false while this node's
// copy may be older than the one that was deployed from last: then only what is new counts.
struct RepositoryChange {
  std::string name;
  WantedApp wanted;
  AppFiles files;  // of the version; empty where the application is to be removed
};
std::vector<RepositoryChange> changes_of(const RepositoryView& view, const std::map<std::string, WantedApp>& wanted,
                                         bool may_change, std::vector<std::string>* problems);

}  // namespace terrace::node
