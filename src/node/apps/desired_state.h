// The swarm leader's cache of the desired state: each application's request in the bucket, and the current versions of
// its secrets.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "aws/client.h"
#include "node/apps/documents.h"
#include "node/runtime/store.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

class DesiredState {
 public:
  DesiredState(DurableStore& store, aws::Client& client, const Clock& clock, std::string cluster, Log& log)
      : store_(store), client_(client), clock_(clock), cluster_(std::move(cluster)), warnings_(log) {}

  // Polls the change notification, and reloads everything if it has changed or a minute has passed. `records` name the
  // secrets in use. Returns whether it reloaded.
  Task<Result<bool, std::string>> refresh(std::map<std::string, AppRecord> records);
  // Discards the cache.
  void reset();
  // Returns whether a reload has succeeded since the last reset. Until then, an application may be missing from apps().
  bool is_loaded() const { return loaded_.has_value(); }

  const std::map<std::string, DesiredApp>& apps() const { return apps_; }
  // Writes an application's desired state to the bucket and the cache.
  Task<Status<std::string>> write(std::string app, DesiredApp desired);

  // Returns the current versions of an application's secrets, or null if they are unknown.
  const SecretVersions* secret_versions(const std::string& app) const;
  void set_secret_versions(const std::string& app, SecretVersions versions) {
    secret_versions_[app] = std::move(versions);
  }

 private:
  Task<Status<std::string>> load_apps();
  Task<Status<std::string>> load_secret_versions(std::map<std::string, AppRecord> records);

  DurableStore& store_;
  aws::Client& client_;
  const Clock& clock_;
  std::string cluster_;
  WarnOnce warnings_;
  std::optional<Duration> polled_;  // both times are monotonic
  std::optional<Duration> loaded_;
  std::string notification_;  // as of the last reload
  std::map<std::string, DesiredApp> apps_;
  std::map<std::string, SecretVersions> secret_versions_;
};

}  // namespace terrace::node
