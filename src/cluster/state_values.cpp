#include "cluster/state_values.h"

#include "base/json_fields.h"

namespace terrace::cluster {

nlohmann::json output_of(const state::State& state, const std::string& name) {
  auto found = state.outputs.find(name);
  return found == state.outputs.end() ? nlohmann::json() : checked_json(found->second.value);
}

std::vector<std::pair<std::string, nlohmann::json>> objects_of_type(const state::State& state,
                                                                    const std::string& type) {
  std::vector<std::pair<std::string, nlohmann::json>> objects;
  for (const auto& [address, resource] : state.resources) {
    if (address.mode != state::Mode::kManaged || address.type != type) continue;
    for (const auto& [key, instance] : resource.instances) {
      if (instance.current)
        objects.emplace_back(address.instance_text(key), checked_json(instance.current->attributes));
    }
  }
  return objects;
}

std::vector<std::pair<std::string, nlohmann::json>> all_objects(const state::State& state) {
  std::vector<std::pair<std::string, nlohmann::json>> all;
  for (const auto& [address, resource] : state.resources) {
    if (address.mode != state::Mode::kManaged) continue;
    for (const auto& [key, instance] : resource.instances) {
      std::vector<state::ObjectPtr> objects{instance.current};
      for (const auto& [deposed, object] : instance.deposed) objects.push_back(object);
      for (const state::ObjectPtr& object : objects) {
        if (object) all.emplace_back(address.type, checked_json(object->attributes));
      }
    }
  }
  return all;
}

std::vector<std::string> ids_of(const state::State& state) {
  std::vector<std::string> ids;
  for (const auto& [type, object] : all_objects(state)) ids.push_back(text_at(object, "id"));
  return ids;
}

}  // namespace terrace::cluster
