// The status of a cluster as a page for a browser: status -html writes it, dashboard serves it.
#pragma once

#include <string>

#include "cli/commands/cluster/status_report.h"
#include "cli/context.h"
#include "cli/views/page.h"

namespace terrace::cli {

std::string status_page(const Context& context, const ClusterStatus& status, PageKind kind);
// False after an error was shown.
bool write_status_page(const Context& context, const std::string& path, const ClusterStatus& status);

}  // namespace terrace::cli
