// Finds the cluster's file system, and creates the folders of shared volumes in it. Nothing deletes them.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "app/render/listing.h"
#include "aws/client.h"
#include "base/file_system.h"
#include "base/processes.h"
#include "node/apps/deploy/deployment_error.h"
#include "node/runtime/settings.h"

namespace terrace::node {

class SharedFolders {
 public:
  SharedFolders(aws::Client& client, FileSystem& files, Processes& processes, const Settings& settings)
      : client_(client), files_(files), processes_(processes), settings_(settings) {}

  // Returns the storage, once it has these folders.
  Task<Result<SharedStorage, DeploymentError>> create(std::vector<std::string> folders);

 private:
  Task<Result<std::string, DeploymentError>> find_file_system();
  Task<Status<DeploymentError>> create_in(std::string file_system, std::vector<std::string> folders);

  aws::Client& client_;
  FileSystem& files_;
  Processes& processes_;
  const Settings& settings_;
  std::set<std::string> created_;  // FILE_SYSTEM:FOLDER
};

}  // namespace terrace::node
