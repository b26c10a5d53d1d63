// The swarm leader's cache of what the stacks tell the cluster.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "app/stack_settings.h"
#include "node/runtime/bucket_watch.h"

namespace terrace::node {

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
