// Tells whether a new, empty copy would hide data that terrace knows of.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "node/apps/volumes/group_placement.h"

namespace terrace::node {

// Returns why the user's first copy of `volume` must not be created, or nullopt if it may.
std::optional<Obstacle> known_data(const VolumeView& view, const PlacementRequest& request, const VolumeLedger& ledger,
                                   const VolumeUser& user, const std::string& volume);

// Returns why a service must wait for a lost copy, or nullopt if no task has had it, or if it is a folder outside
// the data disk.
std::optional<Obstacle> awaited_data(const VolumeView& view, const VolumeCopy& lost);

// Returns the application's volumes that have lost copies, of which no backup has any.
std::set<std::string> unsaved_losses(const VolumeView& view, const VolumeLedger& ledger, const std::string& app);

// Adds one obstacle of the kind kMissingData to another.
void add_missing_data(std::optional<Obstacle>& all, const Obstacle& more);

}  // namespace terrace::node
