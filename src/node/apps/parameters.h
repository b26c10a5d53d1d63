// The secrets of applications in SSM Parameter Store. `terrace apps secret` and `terrace apps login` write them, and
// the swarm leader reads them.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "aws/client.h"
#include "node/apps/render.h"

namespace terrace::node {

std::string secret_parameter(const std::string& cluster, const std::string& app, const std::string& key);
// Returns the name of the parameter with the credentials of private registries, in the format of Docker's config.json.
std::string registries_parameter(const std::string& cluster);

inline constexpr size_t kMaxParameterNames = 10;  // SSM's limit for one request

// Returns the current version of each parameter, by its name. Missing parameters are omitted.
Task<Result<SecretVersions, std::string>> read_parameter_versions(aws::Client& client, std::set<std::string> names);
// Returns the current version of each secret in `keys`. Missing secrets are omitted.
Task<Result<SecretVersions, std::string>> read_secret_versions(aws::Client& client, std::string cluster,
                                                               std::string app, std::set<std::string> keys);

// Returns the decrypted value, or nullopt if the parameter does not exist.
Task<Result<std::optional<std::string>, std::string>> read_secret(aws::Client& client, std::string parameter);

}  // namespace terrace::node
