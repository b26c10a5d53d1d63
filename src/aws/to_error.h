// Converts AWS's errors to terrace's own.
#pragma once

#include "aws/codec.h"

namespace terrace::aws {

inline Error::Code code_of(const ApiError& error) {
  if (error.code.starts_with("AccessDenied") || error.code == "UnauthorizedOperation") return Error::kDenied;
  return error.code == "NoSuchBucket" ? Error::kNotFound : Error::kOther;
}

// Omits the request id, which differs each time, so that a recurring error is logged once.
inline Error to_error(ApiError error) {
  error.request_id.clear();
  return {code_of(error), error.describe()};
}

}  // namespace terrace::aws
