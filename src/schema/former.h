// Translates arguments of older provider versions to their successors, and values between the schemas of two versions.
#pragma once

#include "hcl/ast.h"
#include "schema/schema.h"

namespace terrace::schema {

// Returns `object` with `value`, which was written for the former argument, assigned to the successor.
lang::Value with_former_argument(const Block& block, lang::Value object, const FormerArgument& former,
                                 const hcl::Attribute& written, lang::Value value, Diagnostics& diagnostics);

// Converts `value` to `type`, which is another version of its own type. Drops the attributes that `type` lacks. The
// attributes that `value` lacks are null, or at the top level those of `rest`, if that has them.
lang::Value reshaped(const lang::Value& value, const lang::Type& type, const lang::Value& rest = {});

}  // namespace terrace::schema
