// Looks for images in the repositories of the cluster's listed applications, before a restore stops anything.
#pragma once

#include <set>
#include <string>

#include "cluster/apps/apps.h"

namespace terrace::cluster {

// Returns one of the images that its repository lacks, or an empty string. Leaves out those of other registries. Warns
// if the credentials may not look. `apps` has read its settings.
Result<std::string> missing_own_image(const Apps& apps, const std::set<std::string>& images);

// Fails if the application could not start again, because one of those images is gone.
Status<> require_running_images(const Apps& apps, const AppReport& app);

}  // namespace terrace::cluster
