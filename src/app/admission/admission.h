// Decides whether a version of an application may run. `terrace apps check`, a deploy, a listing, a restore and the
// swarm leader all ask admit(), each with the facts that it has.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "app/admission/taken_addresses.h"
#include "app/render/listing.h"
#include "app/render/render.h"
#include "app/volumes/sharing.h"
#include "docker/swarm_node.h"
#include "records/apps_report.h"

namespace terrace::inline app {

// A fact that is null or empty is not known, and the rules that need it are left to the swarm leader.
struct AdmissionFacts {
  const ListedApps* applications = nullptr;
  const HttpsSettings* https = nullptr;
  const Scales* scales = nullptr;
  const AppsReport* report = nullptr;                   // the ports in use
  std::map<std::string, std::string> host_owners = {};  // the application of each public host
  std::vector<Composition> running = {};                // the versions that it replaces
  ImageArchitectures architectures = {};
  std::vector<SwarmNode> nodes = {};
  std::vector<SharedUse> shared = {};  // the data of other applications that it would begin to use
  TakenAddresses taken = {};
  std::set<std::string> built = {};  // the services whose images have yet to be built
};

// Returns the problem of the first rule that the version breaks.
Status<AppProblem> admit(const std::string& app, const Composition& composition, const AdmissionFacts& facts);

// The swarm leader's last check, of the very text that goes to Docker. Fails if the application is confined, and the
// rendering has anything that confinement does not allow.
Status<AppProblem> admit_rendering(const std::string& app, const Listing& listing, const Rendering& rendering);

}  // namespace terrace::inline app
