// The version that an automatic rollback goes to if some services keep their new definition.
#pragma once

#include <map>
#include <set>
#include <string>

#include "app/versions/defaults.h"
#include "compose/files.h"

namespace terrace::inline app {

// A service of a later version.
struct NewDefinition {
  const ReadVersion* version = nullptr;
  std::string service;  // it may have been renamed
};

struct MixedVersion {
  AppVersion version;
  std::set<std::string> kept;  // the services that differ from the good version; if there are none, use that
};

// Returns `good` with new definitions for some of its services, and with the volumes, networks, configs and secrets
// that these need. The other services stay exactly as they are, and can still work with the kept ones. So a kept
// service also stays in its old networks, gives back a port or a host that it took from another, and gets the old value
// of a secret that it shares with one.
Result<MixedVersion, AppProblem> mixed_version(const std::string& app, const ReadVersion& good,
                                               std::map<std::string, NewDefinition> definitions);

}  // namespace terrace::inline app
