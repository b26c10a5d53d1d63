#include "cluster/cluster.h"

#include "aws/provider/advice.h"
#include "base/json_fields.h"

namespace terrace::cluster {

namespace {

// Credentials that AWS does not accept count as denied, too: to wait would not help.
Error::Code code_for_operator(const aws::ApiError& error) {
  return error.status == 401 || error.status == 403 ? Error::kDenied : aws::code_of(error);
}

}  // namespace

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is that of BucketStore::ToError
Error advised(aws::ApiError error) {
  return {code_for_operator(error), error.describe(), aws::advice(error)};
}

Error request_failed(const std::string& action, const aws::ApiError& error) {
  return {code_for_operator(error), action + " failed", aws::with_advice(error)};
}

Status<> on_disk(std::string summary, const Status<FileError>& done) {
  return done.ok() ? Status<>() : fail_with(Error::kOther, std::move(summary), done.error().message);
}

Origin Cluster::origin() const {
  return {who, backend == nullptr ? "" : text_at(backend->caller_identity, "Arn"), "", ci_run};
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
