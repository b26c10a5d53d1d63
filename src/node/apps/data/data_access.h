// Gives the runs of jobs their images, addresses and passwords. A password reaches a run as a secret of Docker.
#pragma once

#include <map>
#include <string>

#include "aws/client.h"
#include "node/apps/data/data_runs.h"
#include "node/runtime/settings.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

struct DatabaseLogin {
  std::map<std::string, std::string> variables;  // of libpq, without the password
  std::string password;
  std::string identity;  // changes with the password, and is no secret
};

// Reads the application's secret. Fails with kRefused if trying again is useless.
Task<Result<DatabaseLogin>> read_database_login(aws::Client& client, std::string cluster, std::string app);

class DataAccess {
 public:
  DataAccess(aws::Client& client, DockerEngine& docker, const Settings& settings)
      : client_(client), docker_(docker), settings_(settings) {}

  // For the job's present step. `key` is the ID of the cluster's key. Fails with kRefused if trying again is useless.
  Task<Result<RunAccess>> access_for(DataJob job, std::optional<BackupSettings> backups, std::string key);
  // Removes the secrets. No run may exist.
  Task<Status<>> remove_secrets();

 private:
  Task<Result<RunAccess>> database_access(DataJob job);
  Task<Result<RunAccess>> repository_access(RunAccess access, BackupSettings backups, std::string app, std::string key);
  // `identity` changes with the password, and is no secret.
  Task<Result<RunAccess>> with_password(RunAccess access, std::string identity, std::string password);

  aws::Client& client_;
  DockerEngine& docker_;
  const Settings& settings_;
};

}  // namespace terrace::node
