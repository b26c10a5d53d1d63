// The cluster's PostgreSQL server: RDS tells where it is, and psql runs in a container on this node.
#pragma once

#include <string>

#include "aws/client.h"
#include "base/file_system.h"
#include "node/database/database_effects.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

inline constexpr const char* kDefaultPsqlImage = "public.ecr.aws/docker/library/postgres:17-alpine";

// RDS changes the administrator's password every seven days, so the result is good for one step.
Task<Result<DatabaseServer, std::string>> find_postgres(aws::Client& client, std::string cluster);

class Psql {
 public:
  // `folder` is in memory. It has the script and the administrator's password while psql runs.
  Psql(DockerEngine& docker, FileSystem& files, std::string image, std::string folder)
      : docker_(docker), files_(files), image_(std::move(image)), folder_(std::move(folder)) {}

  // Runs a script as the administrator, up to its first error. One call at a time.
  Task<Status<std::string>> run(DatabaseServer server, std::string script);

 private:
  std::vector<std::string> arguments_for(const DatabaseServer& server) const;

  DockerEngine& docker_;
  FileSystem& files_;
  std::string image_;
  std::string folder_;
};

}  // namespace terrace::node
