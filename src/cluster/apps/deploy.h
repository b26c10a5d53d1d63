// Deploys, rolls back, scales, restarts, stops, starts and removes an application. Each stores a request for the swarm
// leader.
#pragma once

#include <map>
#include <set>
#include <string>
#include "cluster/apps/deploy_plan.h"
#include "cluster/consent.h"

namespace terrace::cluster {

struct AppRequest {
  std::string app;
  std::string id;
  std::string heading = {};            // says what has begun
  std::set<std::string> secrets = {};  // the keys whose new values it deploys
  std::string verb = {};               // "scale", "restart", "stop" or "start", for a request that keeps the version
};

// Fails early for a request that the swarm leader would refuse after a failed restore. `harm` says what the command
// would do with its data.
Status<> check_not_half_restored(const AppsReport& all, const std::string& app, const std::string& harm = "start it");

// `commit` is as in Origin.
Result<AppRequest> request_deploy(Apps& apps, DeployPlan& plan, const std::string& commit);

// `version` may also name an entry of the history: "v12". Without it, deploys the last earlier version that has run.
Result<AppRequest> roll_back(Apps& apps, const std::string& app, std::optional<std::string> version);

// A service without a number gets that of its file again.
using ScaleChanges = std::map<std::string, std::optional<uint64_t>>;
Result<AppRequest> scale(Apps& apps, const std::string& app, const ScaleChanges& changes, Consent consent);

// Without a `service`, restarts those that keep running and have no local volume.
Result<AppRequest> restart(Apps& apps, const std::string& app, const std::optional<std::string>& service);

Result<AppRequest> stop_or_start(Apps& apps, const std::string& app, const StopOrStart& change);

Result<AppRequest> remove_app(Apps& apps, const std::string& app, Consent consent);

}  // namespace terrace::cluster
