// Formats AWS errors for the agent's log.
#pragma once

#include <string>

#include "aws/codec.h"

namespace terrace::node {

// Omits the request id, which differs each time, so that a recurring error is logged once.
inline std::string error_message(aws::ApiError error) {
  error.request_id.clear();
  return error.describe();
}

}  // namespace terrace::node
