// Writes a planned object with the values that hashicorp/aws plans for it, because policy checkers decide by them.
// Both say the same: they differ in how they write what is unset, and in the spelling of documents and names.
#pragma once

#include <vector>

#include "aws/provider/table.h"
#include "lang/value.h"

namespace terrace::aws {

// Implements schema::TypeSchema::reported.
lang::Value reported_plan(const ResourceType& type, const std::vector<Row>& rows, const lang::Value& config,
                          const lang::Value& before, const lang::Value& after);

}  // namespace terrace::aws
