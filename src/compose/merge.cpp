#include "compose/merge.h"

#include <fmt/format.h>

#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

bool is_list(Form form) {
  return form == Form::kList || form == Form::kTexts || form == Form::kPaths || form == Form::kHosts;
}

// Options of one logging driver mean nothing to another.
bool changes_driver(const Json& base, const Json& over) {
  return base.contains("driver") && over.contains("driver") && base["driver"] != over["driver"];
}

void merge_value(const Key& key, Json& base, Json over) {
  if (key.form == Form::kMapping && !(key.name == "logging" && changes_driver(base, over))) {
    merge_mapping(key, base, std::move(over));
  } else if (key.form == Form::kNamed) {
    for (auto& [name, each] : over.items()) merge_mapping(key, base[name], std::move(each));
  } else if (key.form == Form::kPairs) {
    for (auto& [name, each] : over.items()) base[name] = std::move(each);
  } else if (is_list(key.form)) {
    for (Json& each : over) base.push_back(std::move(each));
  } else {
    base = std::move(over);
  }
}

// Returns a text that two entries of a list share if one overrides the other.
std::string identity_of(const Key& key, const Json& entry) {
  if (entry.is_string()) {
    const auto& text = entry.get_ref<const std::string&>();
    return key.name == "tmpfs" ? text.substr(0, text.find(':')) : text;
  }
  const auto member = [&](const char* name, const std::string& otherwise) {
    const std::string text = text_at(entry, name);
    return text.empty() ? otherwise : text;
  };
  if (key.name == "volumes") return clean_path(text_at(entry, "target"));
  if (key.name == "env_file") return text_at(entry, "path");
  if (key.name == "configs" || key.name == "secrets")
    return join_path(key.name == "secrets" ? "/run/secrets" : "/", member("target", text_at(entry, "source")));
  if (key.name == "ports")
    return fmt::format("{} {} {} {}", member("host_ip", "0.0.0.0"), text_at(entry, "published"),
                       json_text(entry.value("target", Json())), ascii_lower(member("protocol", "tcp")));
  return key.name == "config" ? text_at(entry, "subnet") : json_text(entry);
}

void remove_overridden_entries(const Key& key, Json& list) {
  Json kept = Json::array();
  std::map<std::string, size_t> positions;
  for (Json& entry : list) {
    const size_t position = positions.emplace(identity_of(key, entry), kept.size()).first->second;
    kept[position] = std::move(entry);
  }
  list = std::move(kept);
}

}  // namespace

void merge_mapping(const Key& key, Json& base, Json over) {
  if (base.is_null()) base = Json::object();
  for (auto& [name, each] : over.items()) {
    const Key* child = key.child(name);
    if (child != nullptr && base.contains(name)) {
      merge_value(*child, base[name], std::move(each));
    } else {
      base[name] = std::move(each);
    }
  }
}

void apply_reset(Json& base, const Json& reset) {
  if (!base.is_object() || !reset.is_object()) return;
  for (const auto& [name, inner] : reset.items()) {
    if (inner.is_boolean()) base.erase(name);
    if (base.contains(name)) apply_reset(base[name], inner);
  }
}

Json take_member(Json& object, const char* name) {
  if (!object.contains(name)) return nullptr;
  Json value = std::move(object[name]);
  object.erase(name);
  return value;
}

void remove_overridden(const Key& key, Json& mapping) {
  for (auto& [name, value] : mapping.items()) {
    const Key* child = key.child(name);
    if (child == nullptr) continue;
    // The order of label files matters, and each of them counts.
    if (is_list(child->form) && child->form != Form::kPaths) remove_overridden_entries(*child, value);
    if (child->form == Form::kMapping) remove_overridden(*child, value);
    if (child->form != Form::kNamed) continue;
    for (Json& each : value) remove_overridden(*child, each);
  }
}

}  // namespace terrace::compose
