// Validates the `identity` of an `import` block against the resource type's identity schema.
#pragma once

#include "diag/diagnostic.h"
#include "schema/schema.h"

namespace terrace::schema {

// Converts `written`, an object or a map, to an object with every attribute of `identity`.
Checked<lang::Value> complete_identity(const std::string& type, const Block& identity, const lang::Value& written);

// Returns the error for a type that has no identity.
Diagnostics lacking_identity(const std::string& type);

}  // namespace terrace::schema
