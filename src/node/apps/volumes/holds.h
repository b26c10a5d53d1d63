// The constraints that hold tasks on the nodes that the ledger gives them. These are pure functions.
//
// Constraints have no "or". So the nodes of a service's replicas share a label, which no new node can have by accident.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/volumes/users.h"
#include "base/result.h"
#include "node/apps/volumes/volume_view.h"

namespace terrace::node {

// Returns the constraint that only the node with that place meets. It is the same while no node can reach the place.
std::string constraint_for(const Place& place);

// No node meets it while the user has no place.
std::string hold_for(const VolumeUser& user, const VolumeLedger& ledger);

// Returns the spec of a service in Docker with the hold that it needs now, or nullopt if it needs no other.
std::optional<nlohmann::json> held_spec(const DockerView& docker, const VolumeLedger& ledger, const Service& service);

// Returns the constraints for a run of the service: it gets the first copies. Fails with kRefused if they are missing.
Result<std::vector<std::string>> run_constraints(const DockerView& docker, const VolumeLedger& ledger,
                                                 const Service& service);

// Returns the new labels of the nodes that lack one for the holds of `users`. With `prunes`, the labels that neither
// they nor any service need are removed.
std::map<const SwarmNode*, Labels> hold_labels(const DockerView& docker, const VolumeLedger& ledger,
                                               const VolumeUsers& users, bool prunes);

// Returns what the holds of the services tell of a ledger that is missing.
VolumeLedger ledger_from_holds(const DockerView& docker);

}  // namespace terrace::node
