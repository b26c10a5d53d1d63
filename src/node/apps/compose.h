// Reads an application's Compose file for Docker's swarm mode. It substitutes variables, converts common settings that
// swarm mode rejects, and reports those that cannot work. `terrace apps` validates with it before uploading, and the
// swarm leader deploys with it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "node/apps/files.h"
#include "node/apps/variables.h"

namespace terrace::node {

struct AppSecret {
  std::string parameter;  // its key in `terrace apps secret`
  std::string file;       // holds its value when an operator deploys; may be empty
  std::string template_driver;
};

struct Composition {
  nlohmann::json document;                     // for Docker; render() adds the names of configs and secrets
  std::map<std::string, std::string> configs;  // contents by key, without external configs
  std::map<std::string, AppSecret> secrets;    // by key
  std::vector<std::string> warnings;           // whole sentences
};

// `variables` are the platform's, such as TERRACE_CLUSTER. The folder's .env file adds to them.
Result<Composition, AppProblem> read_composition(const std::string& app, const FileReader& read,
                                                 const Variables& variables);

// Returns the name of the folder's Compose file, or an empty string.
std::string compose_file(const FileReader& read);

// Validate the name of an application and the key of a secret.
Status<AppProblem> check_app_name(const std::string& name);
Status<AppProblem> check_secret_key(const std::string& key);

}  // namespace terrace::node
