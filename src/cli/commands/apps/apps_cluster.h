// The cluster that a `terrace apps` command works on: that of the cluster directory, or the one that -cluster names.
#pragma once

#include <memory>
#include <string>

#include "cli/context.h"
#include "cli/run/cluster/cluster_access.h"

namespace terrace::cli {

class AppsCluster {
 public:
  explicit AppsCluster(Context& context) : context_(context), directory_(context) {}

  // Adds the flag -cluster.
  void add_to(Flags& flags);
  // Connects to AWS. Prints the error and returns false if that fails or containers are off. With `changes`, also fails
  // if another user holds the session lock.
  bool open(bool changes);

  // With -cluster, only the name and the region are set.
  const cluster::Values& values() const { return values_; }
  aws::Backend& aws() { return named_ ? *named_ : directory_.aws(); }
  std::string bucket(const std::string& purpose) { return values_.bucket(aws().account_id, purpose); }

  const cluster::Cluster& opened() const { return *opened_; }
  // Returns whether the cluster directory shows that `app` is not under `applications`.
  bool is_known_as_unlisted(const std::string& app) const;

  // If the caller is a deploy role, returns sentences about its limits. Otherwise returns an empty string.
  std::string limits_of_caller();
  // These print that an action has failed. fail() returns exit code 1, and refuse() false.
  int fail(const std::string& what, const Error& error);
  int fail(const std::string& what, const aws::ApiError& error);
  bool refuse(const std::string& what, const aws::ApiError& error);

 private:
  bool open_directory(bool changes);
  bool open_named();
  bool check_bucket();

  Context& context_;
  ClusterAccess directory_;
  std::optional<std::string> name_;      // of -cluster
  std::shared_ptr<aws::Backend> named_;  // null without -cluster
  cluster::Values values_;
  std::optional<cluster::Cluster> opened_;
};

// Prints the error and returns false if the value of -cluster can't be a cluster's name.
bool check_cluster_flag(Context& context, const std::string& name);

}  // namespace terrace::cli
