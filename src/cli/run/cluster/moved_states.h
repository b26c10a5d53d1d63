// Finds out whether another copy of the cluster directory has moved the states that this copy still uses: from local
// files to a bucket, or out of the bucket again.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/context.h"
#include "cli/run/cluster/cluster_access.h"

namespace terrace::cli {

struct MovedStates {
  std::string summary;
  std::string cause;
  std::string advice;
  bool is_certain = true;  // false if an older release may have moved the states back to this directory

  Diagnostic refusal() const;
};

// Finding a bucket with another name takes one more request, and a permission that read-only operators lack.
enum class MoveSearch : uint8_t { kDefaultBucket, kAnyBucket };

// Returns nothing if the states have not moved, or if AWS is out of reach. Reports no errors.
std::optional<MovedStates> find_moved_states(Context& context, ClusterAccess& access, MoveSearch search);

// Prints a warning on standard error, once.
void warn_of(Context& context, const MovedStates& moved);

// Prints an error and returns false if the states have moved.
bool require_current_states(Context& context, ClusterAccess& access);

}  // namespace terrace::cli
