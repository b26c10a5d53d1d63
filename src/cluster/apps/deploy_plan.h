// Works out what a deploy would do, and checks it against the cluster. It only reads.
#pragma once

#include <map>
#include <set>
#include <string>

#include "cluster/apps/app_name.h"
#include "cluster/apps/apps.h"
#include "cluster/apps/project/folder.h"

namespace terrace::cluster {

struct DeployedVersion {
  app::StoredVersion stored;
  app::Composition composition;
};

// Returns nullopt for a version that is missing or damaged.
Result<std::optional<DeployedVersion>> read_deployed(const Apps& apps, const std::string& app, const std::string& name);

struct DeployPlan {
  LocalApp app;
  std::string folder;
  AppName choice;
  DesiredApp desired;
  AppsReport report;
  std::string running_name;  // empty if the application is not deployed
  std::optional<DeployedVersion> running;
  std::set<std::string> builds;                            // the services whose images are built
  std::map<std::string, app::SecretValue> stored_secrets;  // the current values in SSM, by key
  std::set<std::string> changed_secrets;
  std::set<std::string> remarks;  // as in DesiredApp
  bool awaits_database = false;
  bool unlists = false;
  std::optional<DeployedVersion> removed;  // the last version of a removed application
  std::string pull;                        // as in DesiredApp
  PinnedImages new_digests;                // that the services get
  PinnedImages held_digests;               // that their tags have, while the services keep theirs
  std::set<std::string> unknown_digests;   // the services that may get a new one

  // Returns the running or the removed version, or null.
  const DeployedVersion* last() const { return running ? &*running : removed ? &*removed : nullptr; }
  // Returns whether the swarm leader has the agent of 0.4.0.
  bool has_old_leader() const { return !report.time.empty() && !report.features.contains(kDigestsFeature); }

  // Reports a warning, unless the project has it already.
  void warn(Reporter& reporter, std::string text);
};

// Reads the project, and what the cluster has of it.
Result<DeployPlan> read_deploy(Apps& apps, const AppFolder& folder);
// Reads the latter again, after a build.
Status<> refresh_deploy(Apps& apps, DeployPlan& plan);
// Makes every check. A second call repeats no warning.
Status<> check_deploy(Apps& apps, DeployPlan& plan);

// Fails if the repository manages the application.
Status<> may_deploy(const std::string& app, const DesiredApp& desired);
// `app` may be null.
void warn_of_half_restored(Reporter& reporter, const AppReport* app);

}  // namespace terrace::cluster
