// The built-in provider for a configuration that requires hashicorp/aws 5 or older.
#pragma once

#include <cstdint>
#include <memory>

#include "schema/provider.h"

namespace terrace::aws {

// Adds the attributes of that major version to the types of `built_in`. They work wherever a configuration names an
// attribute: in blocks, references, ignore_changes and replace_triggered_by. The schema versions stay those of 6.
std::unique_ptr<schema::Provider> make_older_provider(std::unique_ptr<schema::Provider> built_in, int64_t major);

}  // namespace terrace::aws
