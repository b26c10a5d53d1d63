// Whether the replicas of a service share one copy of its volumes and folders. The label terrace.colocate says so.
// Without it they do if the service is in its version's `sharing`, and one node may have all of them.
#pragma once

#include <map>
#include <set>
#include <string>

#include "app/volumes/users.h"
#include "base/result.h"
#include "compose/source.h"
#include "records/data/volumes.h"

namespace terrace::inline app {

// Returns `sharing` for a new version. A service that has several copies keeps them. One without a volume is among
// them, because its image's VOLUME may give it one later.
std::set<std::string> choose_sharing(const std::string& app, const Composition& composition,
                                     const VolumeLedger& ledger);

// Fails if replicas of an official image would write to one folder, although no label says so. They may be databases.
// The images of the `built` services are the project's own, whatever their names are.
Status<AppProblem> check_sharing(const std::string& app, const Composition& composition, const Scales& scales,
                                 const std::set<std::string>& built);

// Returns a warning for each service whose replicas get separate copies, although no label says so.
std::map<std::string, std::string> separate_copies_warnings(const std::string& app, const Composition& composition,
                                                            const Scales& scales);

}  // namespace terrace::inline app
