// The lifecycle hooks that delay the termination of one instance.
#pragma once

#include <string>

#include "aws/client.h"
#include "node/etcd/effects.h"
#include "node/runtime/instance_metadata.h"

namespace terrace::node {

class LifecycleHook {
 public:
  LifecycleHook(aws::Client& client, std::string group, std::string instance)
      : client_(client), group_(std::move(group)), instance_(std::move(instance)) {}

  // Lets the group terminate the instance. A hook that has already ended is no error.
  Task<Status<>> release();
  // Returns false if the group has a hook that does not hold the instance now. Behind a load balancer, the hook begins
  // only after the deregistration.
  Task<Result<bool>> try_release();
  // Restarts the timeout of the hooks. Fails unless one of them holds the instance now.
  Task<Status<>> extend();

 private:
  struct Counts {
    int holding = 0;  // the instance
    int idle = 0;
  };
  // Calls `operation` for each termination hook.
  Task<Result<Counts>> call_for_each(std::string operation, nlohmann::json params);

  aws::Client& client_;
  std::string group_;
  std::string instance_;
};

class OwnTermination final : public Termination {
 public:
  OwnTermination(InstanceMetadata& metadata, LifecycleHook hook) : metadata_(metadata), hook_(std::move(hook)) {}

  Task<Result<bool>> is_announced() override;
  Task<Status<>> extend() override { return hook_.extend(); }
  Task<Status<>> release() override { return hook_.release(); }

 private:
  InstanceMetadata& metadata_;
  LifecycleHook hook_;
};

}  // namespace terrace::node
