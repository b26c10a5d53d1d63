// Gives running services a changed registry password. Swarm mode keeps a copy in each service, which nodes pull with.
#pragma once

#include <optional>
#include <string>

#include "node/apps/logins.h"
#include "node/apps/observed_state.h"

namespace terrace::node {

class LoginUpdater {
 public:
  LoginUpdater(aws::Client& client, DockerEngine& docker, const ObservedState& observed, std::string cluster, Log& log)
      : client_(client), docker_(docker), observed_(observed), cluster_(std::move(cluster)), log_(log) {}

  Task<Status<std::string>> reconcile();
  // Returns the value of X-Registry-Auth for an image.
  Task<Result<std::string, std::string>> auth_for(std::string image);
  // Makes the next pass read the logins again.
  void reset() { registries_.clear(); }

 private:
  Task<Status<std::string>> load(std::set<std::string> registries);

  aws::Client& client_;
  DockerEngine& docker_;
  const ObservedState& observed_;
  std::string cluster_;
  Log& log_;
  std::set<std::string> registries_;  // those that `logins_` was read for
  Logins logins_;
};

}  // namespace terrace::node
