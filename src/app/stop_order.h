// Which services call each other, and what follows from that when they are stopped or replaced.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "app/composition.h"

namespace terrace::inline app {

// A node that leaves waits this long for a task, whatever its stop_grace_period is.
inline constexpr Duration kLongestDrain = std::chrono::hours(1);

// Returns the services with a long stop_grace_period that neither a public service needs, nor another such one. They
// are stopped first, so that the site stays up while a queue's worker finishes its job.
std::set<std::string> services_that_finish(const Composition& composition);

// Returns one warning of the stop_grace_periods that a node which leaves can't keep.
std::vector<std::string> cut_grace_warnings(const Composition& composition, bool has_spot);

// Returns one warning of the programs that stop first behind the project's own proxy.
std::vector<std::string> behind_proxy_warnings(const Composition& composition);

}  // namespace terrace::inline app
