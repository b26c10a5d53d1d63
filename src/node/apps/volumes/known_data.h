// Tells whether a new, empty copy would hide data that terrace knows of.
#pragma once

#include <optional>
#include <string>

#include "node/apps/volumes/group_placement.h"

namespace terrace::node {

// Returns why the user's first copy of `volume` must not be created, or nullopt if it may.
std::optional<Obstacle> known_data(const VolumeView& view, const PlacementRequest& request, const VolumeLedger& ledger,
                                   const VolumeUser& user, const std::string& volume);

// Returns why a service must wait for a lost copy, or nullopt if nothing can bring that back.
std::optional<Obstacle> awaited_data(const VolumeView& view, const VolumeCopy& lost);

// Adds one obstacle of the kind kMissingData to another.
void add_missing_data(std::optional<Obstacle>& all, const Obstacle& more);

}  // namespace terrace::node
