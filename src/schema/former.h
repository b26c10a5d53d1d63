// Translates arguments of older provider versions to their successors. Internal to src/schema.
#pragma once

#include "hcl/ast.h"
#include "schema/schema.h"

namespace terrace::schema {

// Returns `object` with `value`, which was written for the former argument, assigned to the successor.
lang::Value with_former_argument(const Block& block, lang::Value object, const FormerArgument& former,
                                 const hcl::Attribute& written, lang::Value value, Diagnostics& diagnostics);

}  // namespace terrace::schema
