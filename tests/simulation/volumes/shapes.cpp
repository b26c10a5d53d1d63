#include "simulation/volumes/shapes.h"

#include <array>
#include <stdexcept>

#include "app/versions/package.h"
#include "base/json_fields.h"

namespace terrace::simulation {

namespace {

using Json = nlohmann::json;

constexpr std::array kServiceNames = {"api", "cron", "db", "queue", "web"};
constexpr std::array kVolumeKeys = {"a", "a", "a", "b", "b", "b", "c", "c", "d", "d", "", "", "named", kExternalVolume};

Json new_mount(Scenario& dice, const std::string& path) {
  Json mount{{"type", "volume"}, {"target", path}, {"read_only", dice.draw() < 0.2}};
  if (const std::string key = one_of(dice, kVolumeKeys); !key.empty()) mount["source"] = key;
  return mount;
}

Json new_service(Scenario& dice) {
  Json service{{"image", "a"}, {"volumes", Json::array()}};
  for (int i = 0, count = one_of(dice, std::array{0, 1, 1, 1, 2, 2}); i < count; ++i)
    service["volumes"].push_back(new_mount(dice, "/" + std::to_string(i)));
  const int kind = dice.draw_below(12);
  if (kind == 0) service["deploy"]["mode"] = "replicated-job";
  if (kind == 1) service["deploy"]["labels"]["terrace.schedule"] = "@hourly";
  if (kind == 2) service["x-migration"] = true;
  if (kind >= 3 && kind <= 5) service["deploy"]["replicas"] = 2 + dice.draw_below(2);
  if (kind == 5) service["x-sharing"] = true;  // the others have separate copies, as in a version of 0.4.0
  if (dice.draw() < 0.08)
    service["deploy"]["placement"]["constraints"] = {"node.labels.zone == " + std::to_string(dice.draw_below(2))};
  return service;
}

}  // namespace

Json new_project(Scenario& dice) {
  Json project;
  for (const char* key : {"a", "b", "c", "d"}) project["volumes"][key] = Json::object();
  project["volumes"]["named"]["name"] = one_of(dice, std::array{"shop_named", "media"});
  project["volumes"][kExternalVolume]["external"] = true;
  for (int i = dice.draw_below(5); i >= 0; --i) project["services"][kServiceNames.at(i)] = new_service(dice);
  return project;
}

Json edited_project(Scenario& dice, Json project) {
  Json& services = project["services"];
  const std::string name = std::next(services.begin(), dice.draw_below(static_cast<int>(services.size()))).key();
  const std::string other = one_of(dice, kServiceNames);
  Json& mounts = services[name]["volumes"];
  const int edit = dice.draw_below(6);
  if (edit == 0) mounts.push_back(new_mount(dice, "/" + std::to_string(mounts.size())));
  if (edit == 1 && !mounts.empty()) mounts.erase(mounts.size() - 1);
  if (edit == 2 && !mounts.empty()) mounts[0] = new_mount(dice, "/0");
  if (edit == 3) services.emplace(other, new_service(dice));
  if (edit == 4 && services.size() > 1) services.erase(name);
  if (edit == 5 && services.emplace(other, services[name]).second) services.erase(name);
  return project;
}

app::Composition stored_version(const Json& project) {
  Json file = project;
  for (const auto& [name, service] : project.at("services").items()) {
    for (Json& other : file["services"]) {
      if (service.contains("x-migration") && !other.contains("x-migration") && !other.contains("deploy"))
        other["depends_on"][name]["condition"] = "service_completed_successfully";
    }
  }
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional(json_text(file)) : std::nullopt;
  };
  const auto package = app::package_application("shop", read, {});
  if (!package.ok()) throw std::logic_error(package.error().summary);
  app::Composition version = package->composition;
  for (const auto& [name, service] : project.at("services").items()) {
    if (service.contains("x-sharing")) version.sharing.insert(name);
  }
  return version;
}

}  // namespace terrace::simulation
