// What the stacks tell the cluster through the objects under etcd/settings/. Nodes and deployers cannot write those.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "node/runtime/bucket_watch.h"

namespace terrace::node {

inline constexpr const char* kStackSettingsFolder = "etcd/settings/";
inline constexpr const char* kHttpsSettings = "etcd/settings/https.json";

struct StackSettings {
  std::string domain;  // of public HTTPS; empty while that is off
};

// A damaged object is an error, so that it turns nothing off.
Task<Result<StackSettings, std::string>> read_stack_settings(DurableStore& store);

// The swarm leader's cache of them.
class StackSettingsCache {
 public:
  StackSettingsCache(BucketStore& store, const BucketWatch& watch, const Clock& clock)
      : store_(store), watch_(watch), clock_(clock) {}

  // Reads the objects if a request has arrived, and otherwise once a minute. After an error the last settings stay.
  Task<Status<std::string>> refresh(bool has_request);
  void reset() { is_current_ = false; }
  // Returns whether the settings are newer than the last request.
  bool is_current() const { return is_current_; }
  // Returns why the changed objects can't be read, or an empty string.
  const std::string& error() const { return error_; }
  const StackSettings& settings() const { return settings_; }

 private:
  BucketStore& store_;
  const BucketWatch& watch_;
  const Clock& clock_;
  Duration read_{0};  // monotonic
  bool is_current_ = false;
  std::map<std::string, std::string> etags_;  // by key
  StackSettings settings_;
  std::string error_;
};

}  // namespace terrace::node
