// Creates and drops the databases into which checks load dumps. scripts/trial.sql has the statements.
#pragma once

#include <string>

#include "base/random.h"
#include "node/apps/data/data_jobs.h"
#include "node/database/postgres.h"
#include "node/runtime/settings.h"

namespace terrace::node {

// Returns the name of an application's scratch database, and of its login. No application's name has an underscore.
std::string scratch_name(const std::string& app);
// Returns that login's password during a check. It derives from the repository's, so a new leader finds the same.
Task<Result<std::string>> scratch_password(aws::Client& client, std::string cluster, DataJob job);

class ScratchDatabases {
 public:
  ScratchDatabases(aws::Client& client, Processes& processes, Random& random, const Settings& settings,
                   std::string docker_socket)
      : client_(client),
        processes_(processes),
        random_(random),
        settings_(settings),
        docker_socket_(std::move(docker_socket)) {}

  // Both can be repeated. Fails if the server lacks room.
  Task<Result<StepResult>> create(DataJob job);
  Task<Result<StepResult>> drop(std::string app);

 private:
  Task<Result<StepResult>> run_script(DatabaseServer server, std::string app, std::string verifier,
                                      uint64_t dump_bytes);

  aws::Client& client_;
  Processes& processes_;
  Random& random_;
  const Settings& settings_;
  std::string docker_socket_;
};

}  // namespace terrace::node
