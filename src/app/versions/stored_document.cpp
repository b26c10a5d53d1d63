#include "app/versions/stored_document.h"

#include "base/json_fields.h"
#include "compose/yaml.h"

namespace terrace::inline app {

// Commands before 0.4.0 have stored YAML, under any of Compose's names.
StoredDocument read_stored_document(const AppFiles& files) {
  for (const char* path : {"compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"}) {
    if (!files.contains(path)) continue;
    nlohmann::json document = checked_json(files.at(path));
    if (document.is_object()) return {path, std::move(document)};
    compose::Budget budget;
    Result<nlohmann::json, std::string> yaml = compose::read_plain_yaml(files.at(path), budget);
    return {path, yaml.ok() ? std::move(*yaml) : nlohmann::json()};
  }
  return {};
}

}  // namespace terrace::inline app
