// Converts a Compose file's YAML to JSON. Scalars keep their text, and the key decides later which are numbers, so that
// 1.10 stays a version and 0440 a file mode.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/result.h"
#include "compose/budget.h"

namespace terrace::compose {

inline constexpr size_t kMaxYamlBytes = 1U << 20U;

// A key or a value within a service, and its line.
struct SettingLine {
  std::string service;
  std::string key;  // of the service, such as "volumes"
  std::string text;
  int line = 0;
};

struct YamlDocument {
  nlohmann::json value;  // a whole number is an integer if it has no quotes and no leading zero
  nlohmann::json reset;  // has `true` at the path of each !reset and !override
  std::vector<SettingLine> lines = {};
};

// Parses a file and expands its aliases and merge keys. The error has the location: "line 3, column 5: ...". Throws
// AppProblem if the budget is exceeded.
Result<std::vector<YamlDocument>, std::string> read_yaml_documents(const std::string& text, Budget& budget);

// The same for one document in which tags mean nothing. Every scalar becomes a string.
Result<nlohmann::json, std::string> read_plain_yaml(const std::string& text, Budget& budget);

}  // namespace terrace::compose
