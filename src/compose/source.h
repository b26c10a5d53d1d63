// What the reader of Compose projects takes: files and variables.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace terrace {

// An error in an application. `summary` has no full stop; `detail` explains the fix.
struct AppProblem {
  struct Further {
    std::string summary;
    std::string detail;
  };
  std::string summary;
  std::string detail;
  std::vector<Further> more = {};  // the other errors of the same files
};

// Returns a file of the folder, or nullopt if there is none at that path. Throws AppProblem if it cannot be read.
using FileReader = std::function<std::optional<std::string>(const std::string& path)>;

using Variables = std::map<std::string, std::string>;

}  // namespace terrace
