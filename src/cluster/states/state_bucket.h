// The bucket in which a cluster's states are shared. It belongs to no stack: their states lie in it.
#pragma once

#include <optional>
#include <string>

#include "aws/provider/backend.h"

namespace terrace::cluster {

// Makes the bucket where it is missing, with versions, encryption, no public access, and nothing but TLS; a bucket that
// is there is given the same. True where it was made.
Task<Result<bool, aws::ApiError>> make_state_bucket(aws::Backend& backend, std::string bucket, std::string cluster);

// The last move of the states into or out of a bucket. It is stored in that bucket, where copies of the cluster
// directory that missed the move can find it. Older releases stored none.
struct StatesMove {
  std::string bucket;  // where the states went; empty for local files
  std::string who;
  std::string time;  // RFC 3339
};
inline constexpr const char* kStatesMoveKey = "last-move.json";

Task<Result<std::optional<StatesMove>, aws::ApiError>> read_states_move(aws::Backend& backend, std::string bucket);
Task<Status<aws::ApiError>> write_states_move(aws::Backend& backend, std::string bucket, StatesMove move);

// A bucket that does not have the default name is also named in a parameter of SSM.
Task<Result<std::optional<std::string>, aws::ApiError>> read_state_bucket_name(aws::Backend& backend,
                                                                               std::string cluster);
Task<Status<aws::ApiError>> write_state_bucket_name(aws::Backend& backend, std::string cluster, std::string bucket);

}  // namespace terrace::cluster
