#include "node/apps/selinux.h"

#include "base/json_fields.h"

namespace terrace::node {

void mark_unlabeled(nlohmann::json& service) {
  for (const nlohmann::json& option : list_at(service, "security_opt")) {
    if (option != "label=disable" && option != "label:disable") continue;
    service["deploy"]["labels"][kSelinuxLabel] = "disable";
    service.erase("security_opt");
    return;
  }
}

std::optional<nlohmann::json> unlabeled_spec(const nlohmann::json& service) {
  const nlohmann::json& spec = object_at(service, "Spec");
  if (text_at(object_at(spec, "Labels"), kSelinuxLabel) != "disable") return std::nullopt;
  nlohmann::json updated = spec;
  nlohmann::json& context = updated["TaskTemplate"]["ContainerSpec"]["Privileges"]["SELinuxContext"];
  if (flag_at(context, "Disable")) return std::nullopt;
  context["Disable"] = true;
  return updated;
}

}  // namespace terrace::node
