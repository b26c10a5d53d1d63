// What the stacks tell the cluster through the objects under etcd/settings/. Nodes and deployers cannot write those.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "node/runtime/bucket_watch.h"
#include "records/catalog.h"

namespace terrace::node {

// The secret that the swarm leader writes for an application with a database.
inline constexpr const char* kDatabaseSecret = "database_url";

// Returns a hash of what a listed application's rendering depends on.
std::string revision_of(const ListedApp& app);

struct StackSettings {
  HttpsSettings https;
  std::map<std::string, ListedApp> applications = {};
  std::optional<BackupSettings> backups = {};

  // Returns null if the application is not listed.
  const ListedApp* find(const std::string& app) const;
};

// A damaged object is an error, so that it turns nothing off.
Task<Result<StackSettings>> read_stack_settings(DurableStore& store);

// The swarm leader's cache of them.
class StackSettingsCache {
 public:
  StackSettingsCache(BucketStore& store, const BucketWatch& watch, const Clock& clock)
      : store_(store), watch_(watch), clock_(clock) {}

  // Reads the objects if a request has arrived, and otherwise once a minute. After an error the last settings stay.
  Task<Status<>> refresh(bool has_request);
  // Returns whether the settings are newer than the last request.
  bool is_current() const { return is_current_; }
  // Returns whether they were ever read.
  bool was_read() const { return was_read_; }
  // Returns why the changed objects can't be read.
  const std::optional<Error>& error() const { return error_; }
  const StackSettings& settings() const { return settings_; }

 private:
  BucketStore& store_;
  const BucketWatch& watch_;
  const Clock& clock_;
  Duration read_{0};  // monotonic
  bool is_current_ = false;
  bool was_read_ = false;
  std::map<std::string, std::string> etags_;  // by key
  StackSettings settings_;
  std::optional<Error> error_;
};

}  // namespace terrace::node
