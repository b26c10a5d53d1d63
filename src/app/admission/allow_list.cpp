#include "app/admission/allow_list.h"

#include <algorithm>

#include "base/text.h"

namespace terrace::inline app {

namespace {

std::string path_below(const std::string& parent, const std::string& name) {
  return parent.empty() ? name : parent + "." + name;
}

}  // namespace

bool is_unset(const nlohmann::json& value) {
  if (value.is_object()) return std::ranges::all_of(value, is_unset);
  return value.empty() || value == false || value == 0 || value == "";
}

AllowList& AllowList::allow(const std::string& parent, const std::string& names, const Check& check) {
  for (const std::string& name : split(names, ' ')) fields_[path_below(parent, name)] = check;
  std::string path;
  for (const std::string& name : split(parent, '.')) parents_.insert(path = path_below(path, name));
  return *this;
}

std::string AllowList::forbidden_in(const nlohmann::json& object) const {
  if (object.is_null()) return {};
  return object.is_object() ? forbidden_member("", object) : "a definition that is not a mapping";
}

std::string AllowList::forbidden_member(const std::string& parent, const nlohmann::json& object) const {
  const auto is_listed = [&](const std::string& path) { return fields_.contains(path) || parents_.contains(path); };
  for (const auto& [name, value] : object.items()) {
    if (zeros_ == Zeros::kAreUnset && is_unset(value)) continue;
    std::string path = path_below(parent, name);
    if (name.empty() || name.find('.') != std::string::npos || !is_listed(path)) path = path_below(parent, "*");
    if (!is_listed(path)) return path_below(parent, name.empty() ? "a field without a name" : name);
    if (std::string found = forbidden_at(path, value); !found.empty()) return found;
  }
  return {};
}

std::string AllowList::forbidden_at(const std::string& path, const nlohmann::json& value) const {
  const bool has_fields = parents_.contains(path);
  const auto field = fields_.find(path);
  const auto forbidden = [&](const nlohmann::json& one) -> std::string {
    if (std::string found = field != fields_.end() && field->second ? field->second(one) : ""; !found.empty())
      return found;
    if (has_fields && one.is_object()) return forbidden_member(path, one);
    return one.is_null() || (field != fields_.end() && !(has_fields && one.is_array())) ? "" : "this form of " + path;
  };
  if (!has_fields || !value.is_array()) return forbidden(value);
  for (const nlohmann::json& each : value) {
    if (std::string found = forbidden(each); !found.empty()) return found;
  }
  return {};
}

}  // namespace terrace::inline app
