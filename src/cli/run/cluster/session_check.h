// Stops a command that changes a cluster while another user holds its session lock.
#pragma once

#include <string>

#include "cli/run/cluster/cluster_access.h"

namespace terrace::cli {

// `bucket` is the cluster's config bucket. Returns false after Ctrl-C, or after printing the error.
bool is_free_of_session_lock(Context& context, aws::Backend& backend, const std::string& bucket);

}  // namespace terrace::cli
