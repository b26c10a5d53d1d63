// The swarm leader's cache of the desired state: each application's request in the bucket, and the current versions of
// its secrets.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "aws/client.h"
#include "node/apps/documents.h"
#include "node/runtime/activity.h"
#include "node/runtime/bucket_store.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

class DesiredState {
 public:
  DesiredState(BucketStore& store, aws::Client& client, const Clock& clock, Activity& activity, std::string cluster,
               Log& log)
      : store_(store),
        client_(client),
        clock_(clock),
        activity_(activity),
        cluster_(std::move(cluster)),
        warnings_(log) {}

  // Polls the change notification, and reloads everything if it has changed. Also reloads now and then without one.
  // `records` name the secrets in use. Returns whether it reloaded the applications.
  Task<Result<bool, std::string>> refresh(std::map<std::string, AppRecord> records);
  // Discards the cache.
  void reset();
  // Returns whether a reload has succeeded since the last reset. Until then, an application may be missing from apps().
  bool is_loaded() const { return loaded_.has_value(); }

  const std::map<std::string, DesiredApp>& apps() const { return apps_; }
  // Writes an application's desired state to the bucket and the cache.
  Task<Status<std::string>> write(std::string app, DesiredApp desired);
  // Completes the look-up of a request with its version, unless another request has replaced it.
  Task<Status<std::string>> set_version(std::string app, std::string request, std::string version);

  // Returns the current versions of an application's secrets, or null if they are unknown.
  const SecretVersions* secret_versions(const std::string& app) const;
  void set_secret_versions(const std::string& app, SecretVersions versions) {
    secret_versions_[app] = std::move(versions);
  }

 private:
  Task<Status<std::string>> load_apps();
  Task<Status<std::string>> load_secret_versions(std::map<std::string, AppRecord> records);

  BucketStore& store_;
  aws::Client& client_;
  const Clock& clock_;
  Activity& activity_;
  std::string cluster_;
  WarnOnce warnings_;
  std::optional<Duration> polled_;  // all times are monotonic
  std::optional<Duration> loaded_;
  Duration secrets_due_{0};
  std::string notification_;  // as of the last reload
  std::map<std::string, DesiredApp> apps_;
  std::map<std::string, StoredObject> objects_;  // the requests as last read, by key
  std::map<std::string, SecretVersions> secret_versions_;
};

}  // namespace terrace::node
