// Derives what the swarm leader reports about the applications' data.
#pragma once

#include "node/apps/data/data_view.h"
#include "node/apps/tasks/worker_report.h"
#include "records/apps_report.h"

namespace terrace::node {

// Returns the copies that have data, or are lost.
std::vector<VolumeReport> volume_reports(const DataView& view);

// Sets AppsReport::data, and warns of the services that a job has stopped.
void add_data_report(AppsReport& report, const DataView& view, const DataBook& book, const AppStops& stops);

}  // namespace terrace::node
