// The versions of applications in the bucket. A version is named after its files. The same files with other secrets,
// images or defaults are another version, so that a name always stands for exactly what runs.
#pragma once

#include <optional>
#include <string>

#include "compose/files.h"
#include "records/catalog.h"

namespace terrace::inline app {

inline constexpr size_t kVersionsKept = 10;  // of an application, besides those in use

struct StoredVersion {
  AppVersion version;
  StoredObject object;
};

// Returns nullopt if the version is missing or damaged.
Task<Result<std::optional<StoredVersion>>> read_version(DurableStore& store, std::string app, std::string name);

// Stores a version and returns its name: `name`, unless that would run differently. A stored version that has its
// images stays as it is if `version` has none yet.
Task<Result<std::string>> add_version(DurableStore& store, std::string app, std::string name, AppVersion version);

// Stores a copy of a version with new values of the secrets that it holds. Returns its name, or `name` if it holds
// none.
Task<Result<std::string>> add_holder(DurableStore& store, std::string app, std::string name, SecretVersions secrets,
                                     std::string who, std::string time);

// Writes back a version to which secrets or images were added. Fails if somebody else has written it meanwhile.
Task<Status<>> complete_version(DurableStore& store, const std::string& app, const std::string& name,
                                StoredVersion stored);

// Records that a deploy of the version has succeeded.
Task<Status<>> mark_as_run(DurableStore& store, std::string app, std::string name);

}  // namespace terrace::inline app
