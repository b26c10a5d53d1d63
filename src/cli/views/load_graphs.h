// The graphs of an application's load. pages/graphs.js draws them.
#pragma once

#include <string>
#include <vector>

#include "records/apps/load_history.h"
#include "records/cluster/history.h"

namespace terrace::cli {

// Marks the deploys and rollbacks of `history`. `samples` is not empty.
std::string load_graphs(const std::string& app, const std::vector<LoadSample>& samples,
                        const std::vector<HistoryEntry>& history, int64_t now);

}  // namespace terrace::cli
