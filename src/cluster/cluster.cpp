#include "cluster/cluster.h"

#include "aws/provider/advice.h"

namespace terrace::cluster {

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is that of BucketStore::ToError
Error advised(aws::ApiError error) {
  const bool is_denied = error.status == 401 || error.status == 403;
  return {is_denied ? Error::kDenied : aws::code_of(error), error.describe(), aws::advice(error)};
}

Error request_failed(const std::string& action, const aws::ApiError& error) {
  return {aws::code_of(error), action + " failed", aws::with_advice(error)};
}

Error explained(std::string summary, const Error& cause) {
  return {cause.code, std::move(summary), action_failed("", cause).detail};
}

Duration Cluster::aws_time() const {
  return loop.clock().wall() + (backend == nullptr ? Duration{0} : backend->client().clock_offset());
}

Status<> Cluster::call(const std::string& action, Task<Status<aws::ApiError>> request) const {
  const Status<aws::ApiError> done = loop.run(std::move(request));
  if (!done.ok()) return Failure{request_failed(action, done.error())};
  return {};
}

}  // namespace terrace::cluster
