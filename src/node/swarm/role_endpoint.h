// Serves the AWS roles of listed applications to this node's tasks, as ECS does. A task's environment has a URL with a
// random ID, and its container has that ID as a label. The endpoint needs no manager.
#pragma once

#include <map>
#include <set>
#include <string>

#include "app/node_services.h"
#include "aws/client.h"
#include "base/processes.h"
#include "node/runtime/http_server.h"
#include "node/runtime/settings.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

class RoleEndpoint {
 public:
  struct Parts {
    Loop& loop;
    Readiness& readiness;
    Processes& processes;
    aws::Client& client;
    DockerEngine& docker;
    const Settings& settings;
    Log& log;
  };
  explicit RoleEndpoint(const Parts& parts);

  // Listens, and renews credentials, for ever.
  Task<void> run();
  // Returns one line about why a task of this node lacks its role, or an empty string.
  std::string problem() const;

  // The parts of run().
  Task<Page> respond(PageRequest request);
  Task<Status<>> renew();

 private:
  struct Role {
    std::string document;  // the credentials, as tasks get them
    Duration expires{0};   // both times are monotonic
    Duration retry_at{0};
    std::string error;  // of the last attempt
  };

  Task<Status<>> listen();
  // Returns the applications of the local containers with this ID, or without one, of those that run with any.
  Task<Result<std::set<std::string>>> applications_with(std::string id);
  Task<void> assume_role(std::string app);

  Parts parts_;
  HttpServer server_;
  std::map<std::string, Role> roles_;  // by application
  std::string listen_error_;           // only while a task needs the endpoint
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
