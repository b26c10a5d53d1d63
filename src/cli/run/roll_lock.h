// The lock of a command that replaces or restarts a role's nodes. It is a lease in the cloudinit bucket, so that it
// excludes runs in other clones and on other machines, and a killed run needs no unlocking.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "aws/stored_object.h"
#include "cli/context.h"
#include "cli/run/cluster_access.h"

namespace terrace::cli {

// Each method prints its error and returns false.
class RollLock {
 public:
  RollLock(Context& context, ClusterAccess& access, std::string role);

  // Excludes other runs in this directory, also those of earlier releases.
  bool lock_directory();
  // Takes the lease, unless a run that may be alive has it.
  bool acquire();
  // Call this before each change. Sends no request while the lease is fresh. Fails if another run has taken it over.
  bool renew();
  // Only warns of a failure, because the lease expires.
  void release();

 private:
  enum class Outcome : uint8_t { kHeld, kLost, kFailed };

  Outcome write(const std::string& etag);
  Outcome extend();
  bool read(std::optional<aws::StoredObject>& stored);
  bool is_abandoned(const aws::StoredObject& stored);

  Context& context_;
  ClusterAccess& access_;
  std::string role_;
  std::string key_;
  std::string id_;
  std::unique_ptr<FileLock> directory_lock_;
  std::string etag_;     // empty unless this run has the lease
  Duration written_{0};  // by the wall clock, which also runs while a laptop sleeps
};

}  // namespace terrace::cli
