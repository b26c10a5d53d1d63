// Checks that an external provider plans the configured values and applies the planned ones. Providers on Terraform's
// legacy SDK are exempt, and declare that in their responses.
#pragma once

#include <string>

#include "diag/diagnostic.h"
#include "schema/schema.h"

namespace terrace::plugins {

// The errors name `provider` and never show values.
Diagnostics check_planned(const std::string& provider, const schema::Block& block, const lang::Value& prior,
                          const lang::Value& config, const lang::Value& planned);
Diagnostics check_applied(const std::string& provider, const lang::Value& planned, const lang::Value& made);

}  // namespace terrace::plugins
