// An error of AWS as the agent logs it. The files of src/node that call AWS use it.
#pragma once

#include <string>

#include "aws/codec.h"

namespace terrace::node {

// Without the request's id, which differs each time: what goes on is logged once.
inline std::string words_of(aws::ApiError error) {
  error.request_id.clear();
  return error.describe();
}

}  // namespace terrace::node
