// The secrets of applications in SSM Parameter Store. `terrace apps` writes them, and the swarm leader reads them.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "aws/client.h"
#include "records/apps/apps.h"

namespace terrace::inline app {

std::string secret_parameter(const std::string& cluster, const std::string& app, const std::string& key);

inline constexpr size_t kMaxParameterNames = 10;  // SSM's limit for one request

// Returns the current version of each parameter, by its name. Missing parameters are omitted.
Task<Result<SecretVersions>> read_parameter_versions(aws::Client& client, std::set<std::string> names);
// Returns the current version of each secret in `keys`. Missing secrets are omitted.
Task<Result<SecretVersions>> read_secret_versions(aws::Client& client, std::string cluster, std::string app,
                                                  std::set<std::string> keys);

struct SecretValue {
  std::string value;
  std::string version;  // as in SecretVersions
};
// Returns the decrypted value, or nullopt if it does not exist. An empty `version` stands for the current one. If the
// parameter was deleted and created again, the result has another version.
Task<Result<std::optional<SecretValue>>> read_secret(aws::Client& client, std::string parameter, std::string version);
inline Task<Result<std::optional<SecretValue>>> read_secret(aws::Client& client, std::string parameter) {
  return read_secret(client, std::move(parameter), "");
}

}  // namespace terrace::inline app
