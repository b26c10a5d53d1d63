// Reads a stored version of an application for the swarm leader. A version keeps its meaning, so these rules never
// change: they are those of every released agent. Most versions hold a finished stack (node/apps/versions/package.h),
// which passes them unchanged. Those of older commands hold the user's files, which those commands have checked.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "compose/files.h"

namespace terrace::node {

struct AppSecret {
  std::string parameter;  // its key in `terrace apps secret`
  std::string template_driver;
};

struct Composition {
  nlohmann::json document;                     // for Docker; render() adds the names of configs and secrets
  std::map<std::string, std::string> configs;  // contents by key, without external configs
  std::map<std::string, AppSecret> secrets;    // by key
  nlohmann::json order = {};                   // the value of compose::kOrderKey, which older agents ignore
};

// `variables` are the platform's, such as TERRACE_CLUSTER. The version's .env file adds to them.
Result<Composition, AppProblem> read_composition(const std::string& app, const FileReader& read,
                                                 const Variables& variables);
Result<Composition, AppProblem> read_composition(const std::string& app, const AppFiles& files,
                                                 const Variables& variables);

// Returns the ports that a service of a composition opens on the nodes. `protocol` is "tcp" or "udp".
std::set<int> published_ports(const nlohmann::json& service, std::string_view protocol);

// Validate the name of an application and the key of a secret.
Status<AppProblem> check_app_name(const std::string& name);
Status<AppProblem> check_secret_key(const std::string& key);

}  // namespace terrace::node
