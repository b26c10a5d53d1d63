// What an operation gets from the operator's process. All of it outlives the operation.
#pragma once

#include <map>
#include <string>
#include "aws/provider/provider.h"
#include "base/readiness.h"
#include "cluster/cluster.h"
#include "cluster/reporter.h"
#include "state/backend.h"

namespace terrace::cluster {

struct Host {
  Loop& loop;
  FileSystem& files;
  Random& random;
  const std::map<std::string, std::string>& environment;
  aws::ProviderPool& pool;
  aws::ProcessRunner& processes;
  state::Backends& backends;
  Reporter& reporter;
  Readiness& readiness;

  bool has_variable(const std::string& name) const {
    return environment.contains(name) && !environment.at(name).empty();
  }

  // Runs a task that changes nothing. Fails after Ctrl-C.
  template <typename T>
  Result<T> until_signal(Task<T> task) const {
    std::optional<T> value;
    TRY(reporter.run_until_signal(store_in(value, std::move(task))));
    return std::move(*value);
  }
  // The same for a request to AWS.
  template <typename T>
  Result<T> query(const std::string& action, Task<Result<T, aws::ApiError>> request) const {
    return as_step(action, TRY(until_signal(std::move(request))));
  }

  // Connects to the account and the region of `values`.
  Result<std::shared_ptr<aws::Backend>> connect_to(const Values& values) const;
  // `backend` must outlive the result.
  Cluster open_cluster(aws::Backend& backend, const Values& values) const;

 private:
  template <typename T>
  static Task<bool> store_in(std::optional<T>& value, Task<T> task) {
    value.emplace(co_await task);
    co_return true;
  }
};

}  // namespace terrace::cluster
