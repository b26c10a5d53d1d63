// How the ledger's places relate to the kept disks. node/apps/disks/ decides on the disks themselves.
#pragma once

#include <set>
#include <string>

#include "node/apps/volumes/volume_view.h"

namespace terrace::node {

// Returns whether a copy's files are on another disk of its node than the data disk.
bool is_outside_disk(const VolumeView& view, const VolumeCopy& copy);
// Returns whether a copy ties the data disk to its place. That of a global service belongs to its node.
bool needs_disk(const VolumeView& view, const VolumeCopy& copy);
std::set<Place> places_with_copies(const VolumeView& view, const VolumeLedger& ledger);

// Returns whether a node must get no volume, because a disk is on its way there, or could be.
bool awaits_disk(const VolumeView& view, const SwarmNode& node, bool has_copies);

// Docker may still list the tasks that such a node had.
bool has_given_disk_away(const VolumeView& view, const Place& place);

// Returns whether a service is placed on a disk that has come from another node.
bool is_on_moved_disk(const VolumeView& view, const VolumeLedger& ledger, const Service& service);

// Gives the copies on each disk that has arrived to its new node.
void follow_disks(const VolumeView& view, VolumeLedger& ledger);
// Returns whether follow_disks() has done that for a disk.
bool has_followed(const KeptDisk& disk, const VolumeLedger& ledger);

}  // namespace terrace::node
