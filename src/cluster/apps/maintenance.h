// Turns an application's maintenance page on or off.
#pragma once

#include <string>

#include "cluster/apps/apps.h"

namespace terrace::cluster {

// Returns the text of the application's own page.
Result<std::string> read_maintenance_page(FileSystem& files, const std::string& path);

// Returns the ID of the change. `page` is empty for the plain one.
Result<std::string> set_maintenance(Apps& apps, const std::string& app, bool is_on, const std::string& page);
// Waits until every proxy has that change. Fails with kTimeout or kInterrupted if it goes on in the cluster.
Status<> await_maintenance(Apps& apps, const std::string& app, const std::string& id, Duration timeout);

}  // namespace terrace::cluster
