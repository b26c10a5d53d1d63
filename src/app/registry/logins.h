// The passwords of private registries. One parameter lists them in the format of Docker's config.json. A login that
// does not fit there has a parameter of its own, and its entry says "long".
#pragma once

#include <map>
#include <set>
#include <string>

#include "aws/client.h"

namespace terrace::inline app {

struct Login {
  std::string id;           // changes with each `terrace apps login`; empty if a command before 0.4.0 stored it
  std::string credentials;  // "USER:PASSWORD"
};
using Logins = std::map<std::string, Login>;  // by registry

// Return a registry's key in config.json: from what a user has typed, and from the name of an image.
std::string registry_key(std::string host);
std::string registry_of(const std::string& image);

std::string logins_parameter(const std::string& cluster);
std::string long_login_parameter(const std::string& cluster, const std::string& registry);

// Returns the logins of those of `registries` that have one.
Task<Result<Logins>> read_logins(aws::Client& client, std::string cluster, std::set<std::string> registries);

// Returns the login for an image; an empty one if there is none.
Login login_for(const Logins& logins, const std::string& image);
// Returns the value of Docker's header X-Registry-Auth for an image.
std::string registry_auth(const Logins& logins, const std::string& image);
std::string docker_config(const Logins& logins);

}  // namespace terrace::inline app
