// What a deploy needs from cluster.tfvars and from its Compose file, and does not have: an entry in `applications`, or
// a public label.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/apps/deploy_plan.h"

namespace terrace::cluster {

// The stack applications takes fewer names than a deploy does.
Status<> check_listed_name(const std::string& name);
// Returns "shop = { database = true }".
std::string listing_entry(const std::string& app, bool has_database);
// Returns the expressions, by variable, with which `terrace up` creates just a cluster for these applications.
std::map<std::string, std::string> site_values(const std::vector<std::string>& apps, bool has_database);

struct MissingListing {
  std::string app;
  bool needs_database = false;
  ListedApp entry;     // that it will get
  Error error;         // with the lines and the command for the operator
  std::string reason;  // a sentence

  std::vector<std::string> stacks() const;
};

// Returns nullopt if the application is listed, or needs neither a repository nor a database. Fails if confinement
// would refuse its new or its running version.
Result<std::optional<MissingListing>> find_missing_listing(const Apps& apps, const DeployPlan& plan);

// Returns the expressions that list it, by variable. They are none if the text of cluster.tfvars lists it already.
// Returns nullopt if the operator must edit that text.
std::optional<std::map<std::string, std::string>> listing_values(Directory& directory, const std::string& text,
                                                                 const MissingListing& missing);

// Returns sentences and lines of YAML that give an application without a public service one, or an empty string.
std::string propose_public_label(const LocalApp& app, const std::string& domain);

// Returns whether the application needs database_url, and nobody has set it. Without access to SSM, the swarm leader
// finds out.
Result<bool> lacks_database(const Apps& apps, const LocalApp& app);

}  // namespace terrace::cluster
