// Shows a JSON value as YAML.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace terrace::cli {

// Each value has its own line.
std::string yaml_text(const nlohmann::json& value);

}  // namespace terrace::cli
