// What a Compose file says about a service's image: when its tag is looked up, and which of its VOLUMEs don't matter.
#pragma once

#include <optional>
#include <set>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "base/clock.h"

namespace terrace::compose {

// Under a service's `deploy`: paths with commas between them.
inline constexpr const char* kDisposablePathsLabel = "terrace.disposable.paths";

// Returns nullopt unless all are absolute.
std::optional<std::set<std::string>> parse_disposable_paths(const std::string& text);
// Returns whether no image keeps data that matters at this clean path.
bool is_scratch_path(const std::string& path);

// Returns for how long a pull_policy keeps a digest: 0 for "always", and Duration::max() for "missing". Returns nullopt
// if it says nothing about that, or is invalid.
std::optional<Duration> digest_lifetime(const std::string& pull_policy);
// Leaves a pull_policy that digest_lifetime() reads, or none. Throws AppProblem.
void translate_pull_policy(const std::string& name, nlohmann::json& service);

// The stop_grace_period of a public service that starts first. A response may begin after a minute.
inline constexpr const char* kTimeForOpenRequests = "70s";
// For a service that gets a local volume after its translation: two of its tasks must not open that.
void stop_before_start(nlohmann::json& service);

}  // namespace terrace::compose
