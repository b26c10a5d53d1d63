#include "app/render/api_settings.h"

#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/merge.h"
#include "compose/security_option.h"
#include "compose/stack/stack.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;
using compose::take_member;

Json take_mount_settings(Json& mount) {
  Json settings;
  if (!object_at(mount, "tmpfs").empty()) {
    Json& tmpfs = mount["tmpfs"];
    if (const Json mode = take_member(tmpfs, "mode"); mode.is_number()) settings["TmpfsOptions"]["Mode"] = mode;
    if (take_member(tmpfs, "exec") == "true") settings["TmpfsOptions"]["Options"].push_back(Json::array({"exec"}));
  }
  if (!object_at(mount, "bind").empty() && take_member(mount["bind"], "recursive") == "disabled")
    settings["BindOptions"]["NonRecursive"] = true;
  return settings;
}

}  // namespace

Json take_api_settings(Json& service) {
  Json settings;
  const Json labels = compose::deploy_labels(service);
  Json options = take_member(service, "security_opt");
  if (text_at(labels, compose::kSelinuxLabel) == "disable") options.push_back("label=disable");
  for (const Json& option : options) {
    if (const std::optional<Json> privileges = compose::privileges_of(option))
      settings["Privileges"].merge_patch(*privileges);
  }
  for (const Json& group : take_member(service, "group_add"))
    settings["Groups"].push_back(group.is_string() ? group : Json(json_text(group)));
  for (const std::string& option : split(text_at(labels, compose::kDnsOptionsLabel), ' ')) {
    if (!option.empty()) settings["DNSConfig"]["Options"].push_back(option);
  }
  if (list_at(service, "volumes").empty()) return settings;
  for (Json& mount : service["volumes"]) {
    Json own = take_mount_settings(mount);
    if (!own.is_null()) settings["Mounts"][clean_path(text_at(mount, "target"))] = std::move(own);
  }
  return settings;
}

std::set<std::string> services_with_api_settings(const Composition& composition) {
  std::set<std::string> names;
  for (const auto& [name, written] : object_at(composition.document, "services").items()) {
    if (Json service = written; !take_api_settings(service).is_null()) names.insert(name);
  }
  return names;
}

Json with_api_settings(Json spec, Json settings) {
  if (settings.is_null()) return spec;
  Json& container = spec["TaskTemplate"]["ContainerSpec"];
  const Json mounts = take_member(settings, "Mounts");
  container.merge_patch(settings);
  if (list_at(container, "Mounts").empty()) return spec;
  for (Json& mount : container["Mounts"])
    mount.merge_patch(object_at(mounts, clean_path(text_at(mount, "Target")).c_str()));
  return spec;
}

}  // namespace terrace::inline app
