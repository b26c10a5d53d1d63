// The local names and the source addresses of providers. Internal to the loader.
#pragma once

#include <string>

#include "diag/diagnostic.h"

namespace terrace::config {

// Reports a local name that is invalid or not in lower case, and then returns false.
bool check_provider_name(const std::string& name, const SourceRange& range, Diagnostics& diagnostics);

// Returns "registry.terraform.io/datadog/datadog" for "DataDog/datadog". Empty after an error.
std::string read_provider_source(const std::string& written, const SourceRange& range, Diagnostics& diagnostics);

}  // namespace terrace::config
