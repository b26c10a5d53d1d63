// Converts the objects of a state to typed values.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lang/path.h"
#include "schema/provider.h"
#include "state/state.h"

namespace terrace::state {

// Returns the paths that the object records as sensitive.
std::vector<lang::PathMarks> stored_marks(const Object& object);
// The same for a JSON array of paths, or an empty text.
std::vector<lang::PathMarks> sensitive_marks(const std::string& stored_paths);
// Decodes a stored object and marks its sensitive values. Returns nullopt if it does not match the schema.
std::optional<lang::Value> stored_value(const Object& object, const schema::TypeSchema& type);

}  // namespace terrace::state
