// The image that `terrace selftest` pushes to ECR. Its only layer is the agent's archive, which is a whole root file
// system. So the operator needs no Docker, and no node has the image before it pulls it.
#pragma once

#include <string>

#include "aws/client.h"

namespace terrace::cluster {

// Returns the image's name, with its registry and tag.
Result<std::string> push_agent_image(aws::Client& client, const std::string& repository, const std::string& archive);

}  // namespace terrace::cluster
