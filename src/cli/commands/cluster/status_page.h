// Renders the status of a cluster as HTML. `status -html` writes the page, and `dashboard` serves it.
#pragma once

#include <string>

#include "cli/commands/cluster/status_report.h"
#include "cli/context.h"
#include "cli/views/page.h"

namespace terrace::cli {

std::string status_page(const Context& context, const ClusterStatus& status, PageKind kind);
// Prints the error and returns false if the file cannot be written.
bool write_status_page(const Context& context, const std::string& path, const ClusterStatus& status);

}  // namespace terrace::cli
