// Lists the volumes that this node really has, for its WorkerReport.
//
// A volume's identity is a file next to its folder _data. So no container sees it, a volume gets one while it is in
// use, and Docker deletes it with the volume.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/random.h"
#include "docker/volume.h"
#include "node/apps/tasks/worker_report.h"

namespace terrace::node {

// Leaves out the volumes that are anonymous or disposable, or whose files are not in Docker's folder.
VolumeInventory take_inventory(FileSystem& files, Random& random, const std::vector<Volume>& volumes);

// Returns false only if it is sure that no file below the folder has content.
bool may_have_data(const std::string& folder);

// Returns the paths at which the tasks of each service have files in anonymous volumes. `containers` is the response
// to GET /containers/json.
std::map<std::string, std::set<std::string>> filled_image_volumes(FileSystem& files, const std::vector<Volume>& volumes,
                                                                  const nlohmann::json& containers);

}  // namespace terrace::node
