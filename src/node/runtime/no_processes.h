// Credentials come from the instance or the environment alone: credential_process and the like are for people's
// machines. The node's program and the lab's hub open their sessions with it.
#pragma once

#include <string>

#include "aws/credentials.h"

namespace terrace::node {

class NoProcesses final : public aws::ProcessRunner {
 public:
  Result<std::string, std::string> run(const std::string&) override {
    return Failure{std::string("credential_process is not supported on nodes")};
  }
};

}  // namespace terrace::node
