// Finds the deploys, restores, moves of volumes and handovers of disks that have ended since the last messages.
#pragma once

#include <string>
#include <vector>

#include "records/apps/messages.h"
#include "records/catalog.h"

namespace terrace::node {

// These move the book's marks on, and return the messages.
std::vector<std::string> new_outcomes(MessageBook& book, const std::string& cluster, const AppHistory& history);
std::vector<std::string> new_handovers(MessageBook& book, const std::string& cluster, const DiskBook& disks,
                                       const std::vector<VolumeReport>& volumes);

}  // namespace terrace::node
