#include "compose/security_option.h"

#include <string>

#include <re2/re2.h>

#include "base/text.h"

namespace terrace::compose {

std::optional<nlohmann::json> privileges_of(const nlohmann::json& option) {
  using Json = nlohmann::json;
  static const RE2 kNoNewPrivileges("no-new-privileges(?:[:=](?i:true|t|1|(false|f|0)))?");
  static const RE2 kLabel("label[:=](user|role|type|level):(.+)");
  static const RE2 kNoProfile("(seccomp|apparmor)[:=]unconfined");
  if (!option.is_string()) return std::nullopt;
  const auto& text = option.get_ref<const std::string&>();
  std::string name, value;
  if (text == "label=disable" || text == "label:disable") return Json{{"SELinuxContext", {{"Disable", true}}}};
  if (RE2::FullMatch(text, kNoNewPrivileges, &value)) return Json{{"NoNewPrivileges", value.empty()}};
  if (RE2::FullMatch(text, kLabel, &name, &value))
    return Json{{"SELinuxContext", {{ascii_upper(name.substr(0, 1)) + name.substr(1), value}}}};
  if (!RE2::FullMatch(text, kNoProfile, &name)) return std::nullopt;
  return name == "seccomp" ? Json{{"Seccomp", {{"Mode", "unconfined"}}}} : Json{{"AppArmor", {{"Mode", "disabled"}}}};
}

}  // namespace terrace::compose
