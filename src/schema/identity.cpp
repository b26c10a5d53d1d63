#include "schema/identity.h"

#include <fmt/format.h>

#include "base/text.h"
#include "lang/convert.h"

namespace terrace::schema {

Checked<lang::Value> complete_identity(const std::string& type, const Block& identity, const lang::Value& written) {
  Checked<lang::Value> result{empty_value(identity), {}};
  if (identity.attributes.empty()) return {result.value, lacking_identity(type)};
  const auto rejected = [&](const std::string& name, const std::string& why) {
    std::vector<std::string> names;
    for (const Attribute& each : identity.attributes) names.push_back(each.name + (each.required ? "" : " (optional)"));
    result.diagnostics.error(
        "Invalid import identity",
        fmt::format("The attribute \"{}\" {}. The identity of {} has: {}.", name, why, type, joined(names)));
    return result;
  };
  for (std::size_t i = 0; i < written.length(); ++i) {
    const std::string& name = written.type().is_object() ? written.type().attributes()[i].name : written.keys()[i];
    const Attribute* attribute = identity.find_attribute(name);
    if (attribute == nullptr) return rejected(name, "is not expected");
    Result<lang::Value, lang::ConvertError> converted = lang::convert(written.elements()[i], attribute->type);
    if (!converted) return rejected(name, "is invalid: " + converted.error().message);
    result.value = result.value.with_attribute(name, *std::move(converted));
  }
  for (const Attribute& each : identity.attributes) {
    if (each.required && result.value.attribute(each.name).is_null()) return rejected(each.name, "is missing");
  }
  return result;
}

Diagnostics lacking_identity(const std::string& type) {
  Diagnostics diagnostics;
  diagnostics.error("Import by identity is not supported",
                    fmt::format("The type {} has no identity. Use the argument \"id\" instead.", type));
  return diagnostics;
}

}  // namespace terrace::schema
