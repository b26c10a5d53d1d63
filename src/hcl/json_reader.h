// Parses JSON (RFC 8259) into a tree with source ranges, for bodies and for jsondecode.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "diag/diagnostic.h"

namespace terrace::hcl {

struct JsonValue;
struct JsonProperty {
  std::string name;
  SourceRange name_range;
  std::unique_ptr<JsonValue> value;
};
struct JsonValue {
  enum class Kind : uint8_t { kNull, kBool, kNumber, kString, kArray, kObject };
  Kind kind = Kind::kNull;
  SourceRange range;
  SourceRange close_range;  // the bracket that ends an array or object
  bool boolean = false;
  std::string text;  // of a number or string
  std::vector<std::unique_ptr<JsonValue>> elements;
  std::vector<JsonProperty> properties;
};
using JsonPtr = std::unique_ptr<JsonValue>;

// Returns null on errors. Values may be nested 1,000 levels deep. An unpaired surrogate escape becomes U+FFFD.
JsonPtr read_json(const SourceFile& source, Diagnostics& diagnostics);

}  // namespace terrace::hcl
