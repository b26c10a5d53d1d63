// The page of one application.
#pragma once

#include <string>

#include "cli/commands/cluster/application_cards.h"

namespace terrace::cli {

// Only `extras` has log lines.
std::string application_sections(const ApplicationFacts& facts, const AppReport& app, const cluster::AppExtras& extras,
                                 const std::string& verdict_id = "");

}  // namespace terrace::cli
