// Deploys one version of an application on the swarm leader: reads it from the bucket, creates its secrets and runs
// `docker stack deploy`.
#pragma once

#include <string>

#include "aws/client.h"
#include "base/file_system.h"
#include "node/apps/documents.h"
#include "node/runtime/bucket_store.h"
#include "node/runtime/settings.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

struct DeploymentError {
  std::string why;
  bool is_retryable = false;  // an AWS service or the swarm leader did not respond
};

class AppDeployment {
 public:
  struct Parts {
    FileSystem& files;
    aws::Client& client;
    BucketStore& store;
    DockerEngine& docker;
    const Settings& settings;
    std::string folder;  // on tmpfs, root only: holds the files while Docker reads them
  };
  explicit AppDeployment(const Parts& parts) : parts_(parts) {}

  // Deploys the record's target. Returns the record, updated with the rendering.
  Task<Result<AppRecord, DeploymentError>> deploy(std::string app, AppRecord record);
  // Removes the services and networks. Volumes stay.
  Task<Status<std::string>> remove(std::string app);
  // Removes configs and secrets of `app` that no service uses.
  Task<Status<std::string>> prune(std::string app);
  // Deletes versions from the bucket, except the last ten and those that `record` names.
  Task<Status<std::string>> prune_versions(std::string app, AppRecord record);

 private:
  Task<Result<Composition, DeploymentError>> read(std::string app, std::string version);
  Task<Status<DeploymentError>> create_secrets(std::string app, std::vector<NewSecret> secrets);
  Task<Status<DeploymentError>> write_files(std::string folder, Rendering rendering);
  Task<Status<DeploymentError>> disable_selinux_labels(std::string app);
  Task<Status<DeploymentError>> run_docker(std::string app, std::string folder);

  Parts parts_;
  std::optional<bool> detaches_;  // whether `docker stack deploy` has the flag --detach
};

// Returns the variables that every Compose file may use without setting them in .env.
Variables platform_variables(const std::string& cluster, const std::string& account, const std::string& region);

}  // namespace terrace::node
