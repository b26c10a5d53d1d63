// Plans an AWS object as hashicorp/aws does. Logic that is specific to a type is in src/aws/types/.
#pragma once

#include <vector>

#include "aws/provider/backend.h"
#include "aws/provider/table.h"
#include "lang/path.h"
#include "schema/provider.h"

namespace terrace::aws {

struct PlannedObject {
  lang::Value value;                 // identical to the request's prior if nothing changes
  std::vector<lang::Path> replaces;  // changed arguments that force a replacement
};

// Plans one object. `backend` is null while the provider's configuration is unknown.
PlannedObject plan_object(const ResourceType& type, const std::vector<Row>& rows, const schema::Block& block,
                          const Backend* backend, schema::PlanRequest request);

// Returns `value` with the table's defaults for arguments that `config` omits, in the letter case that AWS uses.
lang::Value amended(const std::vector<Row>& rows, const lang::Value& config, lang::Value value);

// Replaces "", 0 and false in `object` with null where `config` omits the argument, so that AWS is not sent them.
void forget_unset(const std::vector<Row>& rows, const Json& config, Json& object);

}  // namespace terrace::aws
