// The applications on the status page.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/health/health.h"

namespace terrace::cli {

// Returns HTML with a card for each application, the worst first. `now` is in seconds since 1970.
std::string application_cards(const AppsReport& report, const cluster::Verdict& verdict, int64_t now);

}  // namespace terrace::cli
