#include "app/render/description.h"

#include "base/encoding.h"
#include "base/json_fields.h"
#include "compose/merge.h"
#include "compose/stack/stack.h"

namespace terrace::inline app {

nlohmann::json describe_version(const Composition& composition) {
  nlohmann::json description = nlohmann::json::object();
  for (const auto& [part, entries] : composition.document.items()) {
    if (!entries.empty()) description[part] = entries;
  }
  for (nlohmann::json& service : description["services"]) {
    for (const nlohmann::json& each : compose::take_member(service, compose::kSecretVariablesKey))
      service["environment"][text_at(each, "variable")] = "secret://" + text_at(each, "source");
    if (service["deploy"]["labels"].empty()) service["deploy"].erase("labels");
    if (service["deploy"].empty()) service.erase("deploy");
  }
  for (const auto& [key, text] : composition.configs) {
    const bool is_text = to_utf8(text) == text;
    description["configs"][key][is_text ? "content" : "sha256"] = is_text ? text : hex_encode(sha256(text));
  }
  for (const auto& [key, secret] : composition.secrets) {
    const std::string name = secret.part.empty() ? secret.parameter : secret.parameter + "." + secret.part;
    nlohmann::json& entry = description["secrets"][key] = {{"external", true}, {"name", name}};
    if (!secret.template_driver.empty()) entry["template_driver"] = secret.template_driver;
  }
  return description;
}

}  // namespace terrace::inline app
