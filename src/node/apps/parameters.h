// The secrets of applications in SSM's Parameter Store: `terrace apps secret` and `login` write them, the keeper reads
// them.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "aws/client.h"
#include "node/apps/render.h"

namespace terrace::node {

std::string secret_parameter(const std::string& cluster, const std::string& app, const std::string& key);
// The passwords of private registries, as Docker's config.json has them.
std::string registries_parameter(const std::string& cluster);

// What tells one value of each key from the next; those that are not there are left out.
Task<Result<Stamps, std::string>> read_stamps(aws::Client& client, std::string cluster, std::string app,
                                              std::set<std::string> keys);

// The decrypted value; nothing where there is no such parameter.
Task<Result<std::optional<std::string>, std::string>> read_secret(aws::Client& client, std::string parameter);

}  // namespace terrace::node
