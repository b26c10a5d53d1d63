// An open cluster: what every operation on it works with. Operations run one step after the other, print nothing, and
// return an Error whose message and detail are for the operator.
#pragma once

#include <memory>
#include <string>
#include "aws/provider/backend.h"
#include "base/try.h"
#include "cluster/values.h"
#include "records/catalog.h"
#include "records/storage/bucket_store.h"

namespace terrace::cluster {

// Returns AWS's error with the advice for it.
Error advised(aws::ApiError error);
// Returns "ACTION failed" with AWS's error and the advice.
Error request_failed(const std::string& action, const aws::ApiError& error);

template <typename T>
Result<T> as_step(const std::string& action, Result<T, aws::ApiError> result) {
  if (!result.ok()) return Failure{request_failed(action, result.error())};
  return std::move(*result);
}
// The same for the error of a file.
template <typename T>
Result<T> on_disk(std::string summary, Result<T, FileError> result) {
  if (!result.ok()) return fail_with(Error::kOther, std::move(summary), result.error().message);
  return std::move(*result);
}
Status<> on_disk(std::string summary, const Status<FileError>& done);

// The error of a guard.
inline Failure<Error> refuse(std::string summary, std::string detail) {
  return fail_with(Error::kRefused, std::move(summary), std::move(detail));
}

// For a reader that must also work before the cluster's buckets exist, or after they are gone.
template <typename T>
Result<T> unless_no_bucket(Result<T> read) {
  return !read.ok() && read.error().code == Error::kNotFound ? T() : std::move(read);
}

struct Cluster {
  Loop& loop;
  FileSystem& files;
  Random& random;
  Values values;
  std::string who;      // "ada@laptop"
  std::string process;  // see base/process_mark.h
  std::string bucket_name;
  std::shared_ptr<ErasingStore> bucket;  // the cloudinit bucket
  aws::Backend* backend = nullptr;       // null in simulations, whose effects stand in for AWS
  std::string ci_run = {};               // the URL of the CI job that runs this command

  aws::Backend& aws() const { return *backend; }
  Duration now() const { return loop.clock().monotonic(); }
  Duration aws_time() const;
  Origin origin() const;
  std::string config_bucket() const { return values.bucket(aws().account_id, "config"); }
  std::string url_of(const std::string& key) const { return "s3://" + bucket_name + "/" + key; }

  // Run a request to AWS.
  template <typename T>
  Result<T> call(const std::string& action, Task<Result<T, aws::ApiError>> request) const {
    return as_step(action, loop.run(std::move(request)));
  }
  Status<> call(const std::string& action, Task<Status<aws::ApiError>> request) const;
  Result<nlohmann::json> call(const std::string& action, const std::string& service, const std::string& operation,
                              nlohmann::json params) const {
    return call(action, aws().client().call(service, operation, std::move(params)));
  }

  template <typename T>
  Result<Stored<T>> read(const Record<T>& record, IfDamaged if_damaged = IfDamaged::kFail) const {
    return in_step("Reading " + url_of(record.key), loop.run(record.read(*bucket, if_damaged)));
  }
  template <typename T>
  Status<> write(const Record<T>& record, T value) const {
    return in_step("Writing " + url_of(record.key), loop.run(record.write(*bucket, std::move(value))));
  }
  // Applies `edit` to the newest value, and again after a concurrent write. A missing object has the empty value.
  // Returns what is stored.
  template <typename T, typename Edit>
  Result<T> update(const Record<T>& record, Edit edit) const {
    constexpr int kAttempts = 5;
    for (int attempt = 1;; ++attempt) {
      const Stored<T> before = TRY(read(record));
      T value = before.value.value_or(T());
      edit(value);
      if (value == before.value.value_or(T())) return value;
      const Status<> written = loop.run(record.update(*bucket, before.object, value));
      if (written.ok()) return value;
      if (written.error().code != Error::kConflict || attempt == kAttempts)
        return Failure{action_failed("Writing " + url_of(record.key), written.error())};
    }
  }
};

}  // namespace terrace::cluster
