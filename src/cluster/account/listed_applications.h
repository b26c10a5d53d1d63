// What listed applications need of the account: a database server, and GitHub's identity provider.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "cluster/account/doctor.h"
#include "cluster/directory/listed_entries.h"
#include "cluster/values.h"

namespace terrace::cluster {

inline constexpr const char* kApplicationsStack = "applications";

// A directory from before that variable has both engines.
std::vector<std::string> rds_engines(const Values& values);

// An account can have IAM's identity provider for GitHub only once, so `github_provider` must fit the account. Returns
// nullopt, and sends no request, if no application has `github`.
Task<std::optional<Finding>> examine_github_provider(aws::Backend& backend, const Values& values);

}  // namespace terrace::cluster
