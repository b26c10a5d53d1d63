#include "aws/types/settings.h"

#include <algorithm>

#include "aws/provider/unset.h"
#include "base/json_fields.h"

namespace terrace::aws::types {

std::string setting_text(const Json& value) {
  if (value.is_boolean()) return value.get<bool>() ? "true" : "false";
  if (value.is_string()) return value.get<std::string>();
  return value.is_null() ? "" : json_text(value);
}

Json changed_settings(const Context& context, std::span<const Setting> settings) {
  Json changed = Json::object();
  for (const Setting& setting : settings) {
    if (!context.changed(setting.attribute)) continue;
    const Json& value = context.planned[setting.attribute];
    const char* nothing = setting.form == Form::kNumber ? "0" : setting.form == Form::kFlag ? "false" : "";
    changed[setting.name] = value.is_null() ? nothing : setting_text(value);
  }
  return changed;
}

void take_settings(Context& context, std::span<const Setting> settings, const Json& told) {
  for (const Setting& setting : settings) {
    Json& value = context.state[setting.attribute];
    std::string text = text_at(told, setting.name);
    const Row& row = *std::find_if(context.rows.begin(), context.rows.end(),
                                   [&](const Row& each) { return each.name == setting.attribute; });
    const bool stays_null = value.is_null() && !row.computed && !row.default_value;
    switch (setting.form) {
      case Form::kText:
        take_text(context, setting.attribute, text);
        break;
      case Form::kNumber:
        if (!text.empty() && !(stays_null && text == "0")) value = std::strtoll(text.c_str(), nullptr, 10);
        if (text.empty() && !row.default_value && !is_unset(value)) value = 0;
        break;
      case Form::kFlag:
        value = text == "true";
        break;
    }
  }
}

}  // namespace terrace::aws::types
