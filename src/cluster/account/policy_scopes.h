// The resources on which a printed policy allows each action: the cluster's own, by their names or by the tag Cluster.
// The Sid of every other statement begins with "Any", and docs/operate/security.md gives its reason.
#pragma once

#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "aws/provider/permissions.h"

namespace terrace::cluster {

enum class Powers : uint8_t { kPlan, kEverything };

// Of what the names in a policy are made.
struct PolicyNames {
  std::string partition;              // "aws"
  std::string dns_suffix;             // "amazonaws.com"
  std::string region;                 // "us-west-2"
  std::vector<std::string> accounts;  // empty: not known, and every account fits
  std::string cluster;
  std::vector<std::string> domains = {};
  std::string state_bucket = {};       // if it does not have the default name
  std::vector<std::string> more = {};  // names or patterns of further resources
};

// Where and when an action is allowed. Scopes with the same `sid` have the same condition.
struct PolicyScope {
  std::string sid;                  // "IamRoles", "AnyKeyForRds"
  std::set<std::string> resources;  // ARNs, or "*" alone; none if the cluster has no such resource
  nlohmann::json condition;         // null if there is none
};

// Returns nothing for an action that the table does not know. `own_stack` is the stack that needs the permission,
// unless that is one of the platform's.
std::vector<PolicyScope> scopes_of(const aws::Permission& permission, const std::string& own_stack,
                                   const PolicyNames& names, Powers powers);

// Returns whether the read-only policy may read this object of the cloudinit bucket.
bool is_open_to_readers(const std::string& key);

}  // namespace terrace::cluster
