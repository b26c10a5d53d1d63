// Reads a folder as `docker compose config` does. It finds the Compose files, merges them, selects the profiles, and
// reads the files of env_file and label_file.
#pragma once

#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/result.h"
#include "compose/budget.h"
#include "compose/local_files.h"
#include "compose/places.h"
#include "compose/problems.h"
#include "compose/source.h"
#include "compose/warnings.h"

namespace terrace::compose {

inline constexpr size_t kMaxSecretBytes = 4096;         // the limit of SSM
inline constexpr size_t kMaxConfigBytes = 1000 * 1024;  // Docker's limit
inline constexpr const char* kUsualContainerNetwork = "10.240.0.0/13";
// In the order in which Compose looks for them.
inline constexpr std::array kMainFiles = {"compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"};

struct SecretSource {
  std::string file;                  // empty unless the value is in a file
  std::optional<std::string> value;  // of its variable
};

// What the last stage of a Dockerfile seems to do.
struct DockerfileSigns {
  std::string user = {};
  bool has_next_server = false;  // the standalone one of Next.js
  bool sets_host_name = false;
};

// How a service's image is built.
struct Build {
  nlohmann::json definition;               // its `build`, with the paths from the application's folder
  std::string image;                       // that a registry may have; empty if the name is only for this machine
  std::optional<AppProblem> problem = {};  // why it can't be built; only for one that has an `image`
  std::string official_image = {};         // its name, if Docker Hub may have that without an owner, as caddy:2
  Warnings warnings = {};                  // that matter once it is built; the project has those of one without `image`
  DockerfileSigns dockerfile = {};
};

struct Builds {
  std::map<std::string, Build> services;
  std::map<std::string, SecretSource> secrets;  // by key
  Variables secret_variables;                   // the variable of each secret that comes from one, by key
};

// What an application has had in its cluster.
struct EarlierMounts {
  using Place = std::pair<std::string, std::string>;  // a service and a target
  std::set<std::string> volumes;                      // keys
  std::map<Place, std::string> volume_at;             // these three are of its last version
  std::set<Place> files_at;
  std::set<std::string> without_host_name;  // services
};

struct ProjectOptions {
  std::vector<std::string> files = {};      // as with `docker compose -f`
  std::vector<std::string> env_files = {};  // as with --env-file
  LocalFiles* local = nullptr;              // without it, nothing is built and no path of the project is mounted
  EarlierMounts earlier = {};
  std::string container_network = {};  // of the cluster; empty if that is unknown
};

struct Project {
  std::string name;
  nlohmann::json document;                      // has services, networks, volumes, configs and secrets
  std::map<std::string, std::string> configs;   // contents by key, without external configs
  std::map<std::string, SecretSource> secrets;  // by key, without those that `terrace apps secret` sets
  std::vector<std::string> sources;             // the files that were read, which excludes those of secrets
  std::set<std::string> passwords;              // the values of such variables, wherever they were filled in
  std::string directory;                        // of its first Compose file
  Builds builds;
  Places places;
  std::set<std::string> https_proxies;  // the services that seem to do HTTPS themselves
  Warnings warnings;
  Problems problems;
  bool is_incomplete = false;  // the values that had problems were left out
};

// `variables` are the platform's, such as TERRACE_CLUSTER. Throws AppProblem if the project can't be read at all. The
// result has the other problems.
Project read_project(const std::string& name, const FileReader& read, const Variables& variables,
                     const ProjectOptions& options, Budget& budget);

// Returns the name that a project gives itself, with COMPOSE_PROJECT_NAME or `name`, as an application's name. Returns
// an empty string if it has none, or can't be read. Fails if the name is empty, or lacks a variable.
Result<std::string, AppProblem> stated_name(const FileReader& read, const Variables& variables,
                                            const ProjectOptions& options);

// Returns the Compose files that are read unless the command names any.
std::vector<std::string> default_files(const FileReader& read);

// All that variables can change in a project.
struct ProjectInput {
  nlohmann::json meaning;       // the merged files, or the error
  std::string name;             // of the application
  std::set<std::string> asked;  // the variables that were looked up
};
// A build's secret without a value gets it from `shell`.
ProjectInput read_input(const std::string& name, const FileReader& read, const Variables& variables,
                        const ProjectOptions& options, const Variables& shell);

// Returns the name of a project or a folder with the characters that an application's name may have.
std::string app_name_of(const std::string& project);

}  // namespace terrace::compose
