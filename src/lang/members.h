// Reads an object's attributes, with defaults for null and unknown values. Providers and provisioners read their
// arguments this way.
#pragma once

#include <cstdint>
#include <string>

#include "lang/value.h"

namespace terrace::lang {

// Returns a string attribute, or an empty string if it is null, unknown or missing.
std::string text_of(const Value& object, const char* attribute);
// Returns an integer attribute, or `otherwise` if it is null, unknown or not an integer.
int64_t number_of(const Value& object, const char* attribute, int64_t otherwise = 0);
bool truth_of(const Value& object, const char* attribute);

}  // namespace terrace::lang
