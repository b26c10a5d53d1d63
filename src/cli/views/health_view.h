// The verdict on a cluster's health as text and as JSON.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "cluster/health/health.h"

namespace terrace::cli {

// Returns "Healthy", "Degraded: 2 problems" or similar.
std::string verdict_headline(const cluster::Verdict& verdict);

// Returns the headline and the observations, then each problem with its cause and command.
std::string verdict_text(const cluster::Verdict& verdict, bool color);
// Returns the problems alone, each after an empty line.
std::string problems_text(const cluster::Verdict& verdict, bool color);

nlohmann::ordered_json verdict_json(const cluster::Verdict& verdict);

}  // namespace terrace::cli
