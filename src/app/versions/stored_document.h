// The Compose file of a version as it is stored: with the keys that Docker does not get, and without variables' values.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "compose/files.h"

namespace terrace::inline app {

struct StoredDocument {
  std::string path;
  nlohmann::json document;  // null if read_composition() fails, too
};
StoredDocument read_stored_document(const AppFiles& files);

}  // namespace terrace::inline app
