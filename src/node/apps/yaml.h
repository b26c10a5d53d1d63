// A Compose file's YAML as JSON. Every scalar becomes text, as it was written: which of them are numbers is a matter of
// the key (node/apps/compose.h), so that 1.10 stays a version and 0440 a mode.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "base/result.h"

namespace terrace::node {

// One document with its aliases and merges written out. The error names the place: "line 3, column 5: ...".
Result<nlohmann::json, std::string> read_yaml(const std::string& text);

}  // namespace terrace::node
