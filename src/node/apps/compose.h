// An application's Compose file, read as Docker's swarm mode can use it: its variables put in, what people write and
// Docker refuses put right, what can't work here refused with the fix. `terrace apps` checks with it before anything is
// sent, the keeper deploys with it.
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
  std::string file;       // which gives its value when a person deploys; empty for none
  std::string template_driver;
};

struct Composition {
  nlohmann::json document;                     // for Docker, but for the names of configs and secrets
  std::map<std::string, std::string> configs;  // their texts, by key; those that Docker has already are not here
  std::map<std::string, AppSecret> secrets;    // by key
  std::vector<std::string> warnings;           // sentences
};

// `variables` come from outside: TERRACE_CLUSTER and the like. The folder's .env adds to them.
Result<Composition, AppProblem> read_composition(const std::string& app, const FileReader& read,
                                                 const Variables& variables);

// The Compose file of the folder; empty where there is none.
std::string compose_file(const FileReader& read);

// Whether an application, or a secret, may have this name.
Status<AppProblem> check_app_name(const std::string& name);
Status<AppProblem> check_secret_key(const std::string& key);

}  // namespace terrace::node
