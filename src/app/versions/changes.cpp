#include "app/versions/changes.h"

#include <map>
#include <set>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "compose/labels.h"
#include "compose/stack/stack.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;
using SettingsByName = std::map<std::string, Json>;

// Versions from before 0.4.0 may have a list of NAME=VALUE.
std::set<std::string> label_set(const Json& definition) {
  std::set<std::string> labels;
  for (const Json& each : list_at(definition, "labels")) {
    const std::string text = each.is_string() ? each.get<std::string>() : "";
    labels.insert(text.find('=') == std::string::npos ? text + "=" : text);
  }
  const Json& mapping = object_at(definition, "labels");
  for (const auto& [name, value] : mapping.items()) labels.insert(name + "=" + text_at(mapping, name.c_str()));
  return labels;
}

Json driver_settings(const Json& definition, const char* default_driver) {
  const std::string driver = text_at(definition, "driver");
  Json options = object_at(definition, "driver_opts");
  options.erase("encrypted");  // only commands before 0.4.0 let it through
  return {{"driver", driver.empty() ? default_driver : driver}, {"driver_opts", std::move(options)}};
}

SettingsByName created_networks(const std::string& app, const Composition& composition) {
  std::set<std::string> keys;
  for (auto& [name, service] : read_services(composition)) keys.merge(service.networks);
  SettingsByName networks;
  for (const std::string& key : keys) {
    const Json& definition = object_at(object_at(composition.document, "networks"), key.c_str());
    if (is_external(definition)) continue;
    Json& settings = networks[docker_name(app, key, definition)] = driver_settings(definition, "overlay");
    for (const char* flag : {"internal", "attachable"}) settings[flag] = flag_at(definition, flag);
    settings["labels"] = label_set(definition);
    settings["ipam"] = Json::array();
    for (const Json& range : list_at(object_at(definition, "ipam"), "config"))
      settings["ipam"].push_back(text_at(range, "subnet"));
  }
  return networks;
}

SettingsByName created_volumes(const std::string& app, const Composition& composition) {
  SettingsByName volumes;
  for (const auto& [key, definition] : object_at(composition.document, "volumes").items()) {
    if (is_external(definition)) continue;
    Json& settings = volumes[docker_name(app, key, definition)] = driver_settings(definition, "local");
    settings[compose::kSharedLabel] = compose::is_shared_volume(definition);
  }
  return volumes;
}

SettingsByName service_modes(const std::string& /*app*/, const Composition& composition) {
  SettingsByName modes;
  for (const auto& [name, service] : read_services(composition))
    modes[name]["deploy.mode"] = static_cast<int>(service.mode);
  return modes;
}

struct FixedKind {
  const char* name;
  SettingsByName (*settings)(const std::string& app, const Composition& composition);
  const char* fix;
};

constexpr FixedKind kFixedKinds[] = {
    {"network", created_networks, "Give the network another name, or remove the application first."},
    {"volume", created_volumes, "Give the volume another name. The old one stays on its nodes."},
    {"service", service_modes, "Give the service another name."},
};

}  // namespace

Status<AppProblem> check_change(const std::string& app, const Composition& running, const Composition& next) {
  for (const FixedKind& kind : kFixedKinds) {
    const SettingsByName before = kind.settings(app, running);
    for (const auto& [name, settings] : kind.settings(app, next)) {
      const auto old = before.find(name);
      if (old == before.end()) continue;
      for (const auto& [setting, value] : settings.items()) {
        if (old->second.at(setting) == value) continue;
        return Failure{AppProblem{
            fmt::format("The {} {} can't be changed", kind.name, name),
            fmt::format("Its setting {} differs from the running version, and Docker cannot update an existing {}. {}",
                        setting, kind.name, kind.fix)}};
      }
    }
  }
  return {};
}

}  // namespace terrace::inline app
