// Gives running services a changed registry password, or a new token of ECR. Swarm mode keeps a copy in each service,
// which nodes pull with.
#pragma once

#include <optional>
#include <string>

#include "app/registry/logins.h"
#include "app/stack_settings.h"
#include "node/apps/state/observed_state.h"
#include "node/apps/state/report.h"

namespace terrace::node {

class LoginUpdater {
 public:
  LoginUpdater(aws::Client& client, DockerEngine& docker, const ObservedState& observed, const StackSettings& stacks,
               std::string cluster, Log& log)
      : client_(client),
        docker_(docker),
        observed_(observed),
        stacks_(stacks),
        cluster_(std::move(cluster)),
        log_(log) {}

  // Updates all services that it can, and returns the last error.
  Task<Status<>> reconcile();
  // Returns the value of X-Registry-Auth for a service's image.
  Task<Result<std::string>> auth_for(Service service);
  // Makes the next pass read the logins again.
  void reset() { registries_.clear(); }
  // Marks the applications as degraded whose token is overdue, because their next task may not get its image.
  void add_to(AppsReport& report) const;

 private:
  std::vector<const Service*> renewable_services() const;
  bool uses_ecr(const Service& service) const;
  Task<Result<Login>> current_login(Service service);
  Task<Status<>> update(Service service);
  int64_t now() const;

  aws::Client& client_;
  DockerEngine& docker_;
  const ObservedState& observed_;
  const StackSettings& stacks_;
  std::string cluster_;
  Log& log_;
  std::set<std::string> registries_;  // those that `logins_` was read for
  Logins logins_;
  Result<Login> token_ = Login();  // ECR's last response
  Duration retry_at_{0};           // monotonic; after an error of ECR
};

}  // namespace terrace::node
