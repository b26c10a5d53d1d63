// The names of the steps, as an operator reads them.
#pragma once

#include <string>

#include "records/data_jobs.h"

namespace terrace::node {

// Returns what the job is doing, such as "Saving shop_data on i-1".
std::string step_text(const DataJob& job);

}  // namespace terrace::node
