// Converts the schemas of an external provider to those of src/schema.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "diag/diagnostic.h"
#include "schema/schema.h"

namespace terrace::plugins {

// A private field number. The response to GetResourceIdentitySchemas may be appended to the schemas under it.
inline constexpr int kIdentitiesField = 1000;

// Decodes a response to GetSchema (protocol 5) or GetProviderSchema (protocol 6).
Checked<schema::ProviderSchema> read_schemas(std::string_view response, int protocol);
// The same for a response that read_schemas() has accepted. Decodes a type when it is first used: a run needs few of
// them.
schema::ProviderSchema read_schemas_on_demand(std::string response, int protocol);

}  // namespace terrace::plugins
