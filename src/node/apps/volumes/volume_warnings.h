// Explains the state of an application's volumes in the report of its services.
#pragma once

#include <vector>

#include "node/apps/volumes/group_placement.h"
#include "records/apps_report.h"

namespace terrace::node {

void explain_volumes(AppReport& app, const VolumeView& view, const VolumeLedger& ledger,
                     const std::vector<Obstacle>& obstacles);

}  // namespace terrace::node
