// Serves the operator's AWS credentials to a child process, as ECS does for a container. So the child can renew them.
// It listens on the loopback address while the loop runs, and answers only at a secret path.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cluster/host.h"
#include "node/runtime/http_server.h"

namespace terrace::cluster {

class CredentialsEndpoint {
 public:
  // `credentials` outlive the loop's tasks.
  CredentialsEndpoint(const Host& host, aws::CredentialsProvider& credentials);

  // Returns the changes to the child's environment. They hide all other credentials from it. Other users of the machine
  // can't read a process's environment.
  Result<std::map<std::string, std::optional<std::string>>> listen();

 private:
  Random& random_;
  std::string path_;
  node::HttpServer server_;
};

}  // namespace terrace::cluster
