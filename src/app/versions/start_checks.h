// Lets a public task get requests as soon as it can serve them, and no sooner. Only a health check delays a swarm. So a
// service without one gets the probe, and any other check runs often during the start. Other services keep their
// interval: a quick pg_isready would find the temporary server of PostgreSQL's first start.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "app/composition.h"
#include "records/apps/apps.h"

namespace terrace::inline app {

// Returns whether add_start_check() may change the service, whatever its image has.
bool needs_start_check(const Composition& composition, const std::string& name, const AppService& service);

void add_start_check(const AppService& typed, const ImageCheck& image, nlohmann::json& service);

// Returns the entry of `volumes` with the probe.
nlohmann::json probe_mount();

// Reads a container's Config. A start period counts only if it is as long as the interval.
ImageCheck image_check_in(const nlohmann::json& settings);

}  // namespace terrace::inline app
