// Gives a version of an application to Docker, on the node of the swarm's leader: reads it from the bucket, makes its
// secrets, runs `docker stack deploy`. The keeper calls it.
#pragma once

#include <string>

#include "aws/client.h"
#include "base/file_system.h"
#include "node/apps/documents.h"
#include "node/runtime/bucket_store.h"
#include "node/runtime/settings.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

struct DeploymentFault {
  std::string why;
  bool is_passing = false;  // the next try may go well: a service, or the swarm's leader, did not answer
};

class AppDeployment {
 public:
  struct Parts {
    FileSystem& files;
    aws::Client& client;
    BucketStore& store;
    DockerEngine& docker;
    const Settings& settings;
    std::string folder;  // in memory: what Docker reads lies there as long as it does, readable by root alone
  };
  explicit AppDeployment(const Parts& parts) : parts_(parts) {}

  // Deploys the record's target, and gives the record with what was rendered.
  Task<Result<AppRecord, DeploymentFault>> deploy(std::string app, AppRecord record);
  // Takes services and networks away; volumes stay.
  Task<Status<std::string>> remove(std::string app);
  // Removes configs and secrets of `app` that no service uses.
  Task<Status<std::string>> tidy(std::string app);
  // Removes all versions from the bucket but the last ten and those that `record` names.
  Task<Status<std::string>> trim(std::string app, AppRecord record);

 private:
  Task<Result<Composition, DeploymentFault>> read(std::string app, std::string version);
  Task<Status<DeploymentFault>> make_secrets(std::string app, std::vector<NewSecret> secrets);
  Task<Status<DeploymentFault>> write_files(std::string folder, Rendering rendering);
  Task<Status<DeploymentFault>> run_docker(std::string app, std::string folder);

  Parts parts_;
  std::optional<bool> detaches_;  // whether `docker stack deploy` has to be told not to wait
};

// What a Compose file may use without naming it in .env.
Variables platform_variables(const std::string& cluster, const std::string& account, const std::string& region);

}  // namespace terrace::node
