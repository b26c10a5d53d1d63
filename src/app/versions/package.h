// Builds a version of an application from its folder. `terrace apps` and the swarm leader's reading of the repository
// both use it. The version holds one finished compose.yaml and the configs, but no .env file and no secret, and every
// released agent can deploy it, unless it has secret variables.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/compat/compose.h"
#include "compose/project.h"
#include "records/apps/apps.h"

namespace terrace::inline app {

struct AppPackage {
  AppFiles files;                                        // of the version
  Composition composition;                               // as the swarm leader reads them
  std::map<std::string, compose::SecretSource> secrets;  // by key, without those that `terrace apps secret` sets
  std::vector<std::string> sources;                      // the files of the folder that it was built from
  std::vector<std::string> warnings;                     // whole sentences, the weightiest first
  std::set<std::string> harmless;                        // those warnings that ask for no action
  std::vector<std::string> translations;                 // what has become of the project's paths and builds
  compose::Builds builds;
  std::set<std::string> https_proxies;  // these two are as in compose::Project
  std::set<std::string> passwords;
};

// `variables` are the platform's, such as TERRACE_CLUSTER.
Result<AppPackage, AppProblem> package_application(const std::string& app, const FileReader& read,
                                                   const Variables& variables,
                                                   const compose::ProjectOptions& options = {});

// Replaces the images of some services.
Status<AppProblem> set_images(const std::string& app, AppPackage& package, const PinnedImages& images);

// Returns the values of the package's secrets by key, if Parameter Store can keep all of them unchanged.
Result<std::map<std::string, std::string>, AppProblem> read_secret_values(const AppPackage& package,
                                                                          const FileReader& read);

}  // namespace terrace::inline app
