// The swarm leader's cache of the desired state: each application's changes in the bucket, and the current versions of
// its secrets.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "aws/client.h"
#include "node/apps/state/observed_state.h"
#include "node/runtime/activity.h"
#include "node/runtime/warn_once.h"
#include "records/apps/app_changes.h"
#include "records/catalog.h"
#include "records/storage/bucket_store.h"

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
  Task<Result<bool>> refresh(std::map<std::string, AppRecord> records);
  // Returns whether a reload has succeeded. Until then, an application may be missing from apps().
  bool is_loaded() const { return loaded_.has_value(); }

  // Sorts the requests of 0.4.0 by the applications' records. Until then, they count as accepted.
  void catch_up(const ObservedState& observed);

  const AllChanges& apps() const { return apps_; }
  // Returns the accepted state, or null for an application without a request.
  const DesiredApp* find(const std::string& app) const {
    return apps_.contains(app) ? &apps_.at(app).accepted : nullptr;
  }
  // Returns a copy for write().
  AppChanges changes_of(const std::string& app) const { return apps_.contains(app) ? apps_.at(app) : AppChanges(); }
  // Returns the applications whose requests can't be read. They are not among apps().
  const std::map<std::string, Error>& unreadable() const { return unreadable_; }
  // Returns why the last poll has failed.
  const std::optional<Error>& error() const { return error_; }
  // Writes an application's desired state to the bucket and the cache, unless it has changed since the last reload.
  Task<Status<>> write(std::string app, AppChanges changes);
  // Completes the look-up of a request with its version, unless another request has replaced it.
  Task<Status<>> set_version(std::string app, std::string request, std::string version);

  // Returns the current versions of an application's secrets, or null if they are unknown.
  const SecretVersions* secret_versions(const std::string& app) const;
  void set_secret_versions(const std::string& app, SecretVersions versions) {
    secret_versions_[app] = std::move(versions);
  }

 private:
  Task<Result<bool>> poll(std::map<std::string, AppRecord> records, Duration now);
  Task<Status<>> load_apps();
  Task<Status<>> load_secret_versions(std::map<std::string, AppRecord> records);

  BucketStore& store_;
  aws::Client& client_;
  const Clock& clock_;
  Activity& activity_;
  std::string cluster_;
  WarnOnce warnings_;
  std::optional<Duration> polled_;  // all times are monotonic
  std::optional<Duration> loaded_;
  Duration secrets_due_{0};
  std::optional<std::string> notification_;  // as of the last reload
  AllChanges apps_;
  std::map<std::string, Stored<AppChanges>> stored_;  // as last read or written
  std::map<std::string, Error> unreadable_;
  std::optional<Error> error_;
  std::map<std::string, SecretVersions> secret_versions_;
};

}  // namespace terrace::node
