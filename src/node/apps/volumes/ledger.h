// Brings the ledger in line with the nodes, the tasks and the jobs, once in each pass. These are pure functions;
// node/apps/placement/volume_keeper.h and the swarm's simulation use them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/apps/volumes/group_placement.h"
#include "records/data/data_jobs.h"

namespace terrace::node {

using Obstacles = std::map<std::string, std::vector<Obstacle>>;  // by application

// Also places the applications that no deploy or job is changing. `book` is null while the jobs are unknown.
Obstacles update_ledger(const VolumeView& view, const DataBook* book, VolumeLedger& ledger);

// Reserves the copies that jobs are filling, and gives up those of jobs that have failed.
void follow_fills(const DataBook& book, VolumeLedger& ledger);

// Places the services that an application has in Docker, and notes which copies they use.
std::vector<Obstacle> settle_app(const VolumeView& view, const std::string& app, VolumeLedger& ledger);

}  // namespace terrace::node
