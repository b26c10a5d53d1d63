// The variables `applications` and `rds_engines`, as the operator's commands read them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "cluster/account/doctor.h"
#include "cluster/values.h"

namespace terrace::cluster {

inline constexpr const char* kApplicationsStack = "applications";

struct ListedEntry {
  std::string name;
  bool has_database = false;
  bool has_bucket = false;
  bool has_github = false;
  bool has_host_access = false;
};
std::vector<ListedEntry> listed_entries(const Values& values);

// A directory from before that variable has both engines.
std::vector<std::string> rds_engines(const Values& values);

// An account can have IAM's identity provider for GitHub only once, so `github_provider` must fit the account. Returns
// nullopt, and sends no request, if no application has `github`.
Task<std::optional<Finding>> examine_github_provider(aws::Backend& backend, const Values& values);

}  // namespace terrace::cluster
