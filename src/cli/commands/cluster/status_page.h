// Renders the status of a cluster as HTML. `status -html` writes the page, and `dashboard` serves it.
#pragma once

#include <string>

#include "cli/commands/cluster/status_report.h"
#include "cli/context.h"
#include "cli/views/page.h"
#include "cluster/apps/data/overview.h"

namespace terrace::cli {

std::string status_page(const ClusterStatus& status, const cluster::AppsPast& past, PageKind kind);
// The dashboard serves it at apps/NAME.
std::string application_page(const ClusterStatus& status, const cluster::AppsPast& past, const std::string& name,
                             const cluster::AppExtras& extras);
// Prints the error and returns false if the file cannot be written.
bool write_status_page(Context& context, const std::string& path, const ClusterStatus& status);

}  // namespace terrace::cli
