// What a confined application may hand to Docker. Whoever deploys it can store any version, so the swarm leader checks
// the finished specification, and allows only the fields and names that it knows to be safe.
//
// A specification reaches Docker in two forms: a stack through `docker stack deploy`, and a run through the API.
#pragma once

#include <map>
#include <string>

#include <nlohmann/json.hpp>

#include "app/render/listing.h"
#include "compose/source.h"

namespace terrace::inline app {

inline bool is_confined(const ListedApp* listed) {
  return listed != nullptr && !listed->host_access;
}

// Checks the Compose file of a rendering, and the settings that its services get through the API.
Status<AppProblem> check_confined_stack(const std::string& app, const Listing& listing, const nlohmann::json& document,
                                        const std::map<std::string, nlohmann::json>& api_settings);

// Checks the ServiceSpec of a run of `service`. `networks` is Docker's list. Any EFS may have the shared volumes.
Status<AppProblem> check_confined_run(const std::string& app, const std::string& service, const Listing& listing,
                                      const nlohmann::json& spec, const nlohmann::json& networks);

}  // namespace terrace::inline app
