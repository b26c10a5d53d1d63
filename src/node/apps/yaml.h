// Converts a Compose file's YAML to JSON. Every scalar becomes a string, exactly as written. The key decides later
// which are numbers (node/apps/compose.h), so that 1.10 stays a version and 0440 a file mode.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "base/result.h"

namespace terrace::node {

// Parses one document and expands its aliases and merge keys. The error has the location: "line 3, column 5: ...".
Result<nlohmann::json, std::string> read_yaml(const std::string& text);

}  // namespace terrace::node
