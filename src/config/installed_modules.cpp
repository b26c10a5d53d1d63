#include "config/installed_modules.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"

namespace terrace::config {

std::string installed_modules_path(const std::string& data_directory) {
  return join_path(data_directory, "modules/modules.json");
}

Result<InstalledModules, std::string> read_installed_modules(FileSystem& files, const std::string& path) {
  const Result<std::string, FileError> text = files.read(path);
  if (!text && text.error().not_found()) return InstalledModules{};
  if (!text) return Failure{text.error().message};
  try {
    InstalledModules modules;
    const nlohmann::json document = nlohmann::json::parse(*text);
    for (const nlohmann::json& each : document.at("Modules"))
      modules[each.at("Key").get<std::string>()] = InstalledModule{
          each.at("Source").get<std::string>(), each.value("Version", ""), each.at("Dir").get<std::string>()};
    return modules;
  } catch (const std::exception& error) {
    return Failure{fmt::format("{} is not a valid list of modules: {}", path, error.what())};
  }
}

std::string to_text(const InstalledModules& modules) {
  nlohmann::ordered_json list = nlohmann::ordered_json::array();
  for (const auto& [key, module] : modules) {
    nlohmann::ordered_json each = {{"Key", key}, {"Source", module.source}};
    if (!module.version.empty()) each["Version"] = module.version;
    each["Dir"] = module.directory;
    list.push_back(std::move(each));
  }
  return json_text(nlohmann::ordered_json{{"Modules", std::move(list)}});
}

}  // namespace terrace::config
