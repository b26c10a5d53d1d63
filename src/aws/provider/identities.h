// Resource identities for `import { identity = ... }`, as in hashicorp/aws.
#pragma once

#include <string>

#include "diag/diagnostic.h"
#include "lang/value.h"

namespace terrace::aws {

// Returns the import ID for an identity, with "@REGION" if the identity has a region. `account` is the provider's
// account, or empty.
Checked<std::string> import_id_of(const std::string& type, bool is_regional, const lang::Value& identity,
                                  const std::string& account);

}  // namespace terrace::aws
