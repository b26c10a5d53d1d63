// Finds out whether another copy of the cluster directory has moved the states that this copy still uses: from local
// files to a bucket, or out of the bucket again.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include "cluster/cluster_directory.h"

namespace terrace::cluster {

struct MovedStates {
  std::string summary;
  std::string cause;
  std::string advice;
  bool is_certain = true;  // false if an older release may have moved the states back to this directory

  Error refusal() const;
};

// Finding a bucket with another name takes one more request, and a permission that read-only operators lack.
enum class MoveSearch : uint8_t { kDefaultBucket, kAnyBucket };

// Returns nothing if the states have not moved, or if AWS is out of reach. Reports no errors.
std::optional<MovedStates> find_moved_states(Directory& directory, MoveSearch search);

// Reports a warning, once.
void warn_of(Reporter& reporter, const MovedStates& moved);

// Fails if the states have moved.
Status<> require_current_states(Directory& directory);

}  // namespace terrace::cluster
