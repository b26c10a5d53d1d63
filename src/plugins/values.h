// Encodes values for external providers, as msgpack guided by the schema's type.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "lang/type.h"
#include "lang/value.h"

namespace terrace::plugins {

// Encodes a value without its marks.
std::string to_msgpack(const lang::Value& value, const lang::Type& type);
Result<lang::Value, std::string> from_msgpack(std::string_view bytes, const lang::Type& type);

// Encodes the protocol's DynamicValue, which holds msgpack or JSON. An empty message means null.
std::string to_dynamic_value(const lang::Value& value, const lang::Type& type);
Result<lang::Value, std::string> from_dynamic_value(std::string_view message, const lang::Type& type);

}  // namespace terrace::plugins
