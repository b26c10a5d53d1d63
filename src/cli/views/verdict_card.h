// A verdict and its problems as HTML.
#pragma once

#include <functional>
#include <string>

#include "cluster/health/health.h"

namespace terrace::cli {

// `headline` gets the verdict with only the causes, whose effects are folded away. `id` may be empty.
std::string verdict_card(const cluster::Verdict& all, const std::string& id,
                         const std::function<std::string(const cluster::Verdict&)>& headline);

}  // namespace terrace::cli
