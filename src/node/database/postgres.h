// The cluster's PostgreSQL server: RDS tells where it is, and psql runs in a container on this node.
#pragma once

#include <optional>
#include <string>

#include "aws/client.h"
#include "base/processes.h"
#include "node/database/database_effects.h"

namespace terrace::node {

inline constexpr const char* kDefaultPsqlImage = "public.ecr.aws/docker/library/postgres:17-alpine";

// Returns the image whose client dumps a server of this major version, or else loads dumps into it.
std::string postgres_image(int server_version, bool dumps);

struct ServerFacts {
  int version = 0;  // the major one
  uint64_t storage_bytes = 0;
};
// Returns nullopt if the cluster has no server at `host`.
Task<Result<std::optional<ServerFacts>>> find_server_facts(aws::Client& client, std::string cluster, std::string host);

// RDS changes the administrator's password every seven days, so the result is good for one step.
Task<Result<DatabaseServer>> find_postgres(aws::Client& client, std::string cluster);
// Downloads the root certificates of RDS in the client's region, as PEM.
Task<Result<std::string>> download_roots(Network& network, aws::Client& client);

class Psql {
 public:
  // An empty `image` is the default one.
  Psql(Processes& processes, std::string docker_socket, std::string image, std::string container = "terrace-psql")
      : processes_(processes),
        docker_socket_(std::move(docker_socket)),
        image_(image.empty() ? kDefaultPsqlImage : std::move(image)),
        container_(std::move(container)) {}

  // Runs a script as the administrator, up to its first error. One call at a time for each container.
  Task<Status<>> run(DatabaseServer server, std::string script);

 private:
  Command docker_command(std::vector<std::string> arguments) const;
  Command psql_command(const DatabaseServer& server, const std::string& image) const;
  // Fails with kNotFound if the image could not be pulled.
  Task<Status<>> run_image(std::string image, DatabaseServer server, std::string script);

  Processes& processes_;
  std::string docker_socket_;
  std::string image_;
  std::string container_;
};

}  // namespace terrace::node
