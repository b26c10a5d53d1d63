// Settings of a Compose service that Docker's API has, and that `docker stack deploy` drops. The swarm leader takes
// them out of the Compose file, and adds them to the service after each deployment.
#pragma once

#include <set>
#include <string>

#include <nlohmann/json.hpp>

#include "app/composition.h"

namespace terrace::inline app {

// Removes those settings from a Compose service. Returns them as a part of a ContainerSpec, but with "Mounts" as an
// object by target. Returns null if the service has none.
nlohmann::json take_api_settings(nlohmann::json& service);

// Returns the services that have such settings. `docker stack deploy` would restart them, although they are unchanged.
std::set<std::string> services_with_api_settings(const Composition& composition);

// Returns a service's Spec with the result of take_api_settings().
nlohmann::json with_api_settings(nlohmann::json spec, nlohmann::json settings);

}  // namespace terrace::inline app
