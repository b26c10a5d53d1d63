// Where restic and its repositories are.
#pragma once

#include <string>

#include "aws/client.h"
#include "records/cluster/settings.h"

namespace terrace::inline app {

inline constexpr const char* kDefaultResticImage = "ghcr.io/restic/restic:0.18.1";

// The tag of the snapshots that only serve to make the next one quick.
inline constexpr const char* kDraftTag = "draft";

// Returns the value of RESTIC_REPOSITORY. `key` is an ID.
std::string restic_repository(const aws::Client& client, const BackupSettings& backups, const std::string& app,
                              const std::string& key);

}  // namespace terrace::inline app
