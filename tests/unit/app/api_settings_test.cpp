// Tests the way of the settings that `docker stack deploy` drops, from a Compose file to a service's Spec.
// tests/lab/version_labs.py shows what Docker does with them.
#include "app/render/api_settings.h"

#include <gtest/gtest.h>

#include "app/render/render.h"
#include "app/versions/package.h"
#include "base/json_fields.h"

namespace terrace::api_settings_test {

using Json = nlohmann::json;

// Returns the ContainerSpec of a service with `settings`, if Docker has given it only a mount at /m.
Json container_of(const std::string& settings) {
  const auto read = [&](const std::string& path) -> std::optional<std::string> {
    if (path != "compose.yaml") return std::nullopt;
    return "services: {web: {image: a, " + settings + "}}";
  };
  const auto package = package_application("shop", read, {});
  if (!package.ok()) return package.error().summary;
  const Rendering rendering = *render("shop", "v1", package->composition, {}, {});
  const Json service = Json::parse(rendering.compose)["services"]["web"];
  for (const char* key : {"security_opt", "group_add", "dns_opt"}) EXPECT_FALSE(service.contains(key)) << key;
  const Json spec = Json::parse(R"({"TaskTemplate": {"ContainerSpec": {"Mounts": [{"Target": "/m"}]}}})");
  const Json changed = with_api_settings(spec, rendering.api_settings.at("web"));
  EXPECT_EQ(with_api_settings(changed, rendering.api_settings.at("web")), changed) << "a second update restarts tasks";
  return changed["TaskTemplate"]["ContainerSpec"];
}

TEST(AppsApiSettings, EachReachesTheSpec) {
  const std::string bind = "volumes: [{type: bind, source: /srv, target: /m/, bind: ";
  const std::vector<std::tuple<std::string, std::string, Json>> cases = {
      {"security_opt: ['label:disable']", "/Privileges/SELinuxContext/Disable", true},
      {"deploy: {labels: {terrace.selinux: disable}}", "/Privileges/SELinuxContext/Disable", true},
      {"security_opt: ['label=type:a_t', 'label:level:s0:c1']",
       "/Privileges/SELinuxContext",
       {{"Type", "a_t"}, {"Level", "s0:c1"}}},
      {"security_opt: [no-new-privileges]", "/Privileges/NoNewPrivileges", true},
      {"security_opt: ['no-new-privileges:true', label=disable]", "/Privileges/NoNewPrivileges", true},
      {"security_opt: [no-new-privileges=false]", "/Privileges/NoNewPrivileges", false},
      {"security_opt: ['seccomp:unconfined']", "/Privileges/Seccomp/Mode", "unconfined"},
      {"security_opt: [apparmor=unconfined]", "/Privileges/AppArmor/Mode", "disabled"},
      {"group_add: [mail, 1001]", "/Groups", Json::array({"mail", "1001"})},
      {"dns_opt: ['ndots:2', use-vc]", "/DNSConfig/Options", Json::array({"ndots:2", "use-vc"})},
      {"tmpfs: '/m:mode=1770'", "/Mounts/0/TmpfsOptions/Mode", 01770},
      {"tmpfs: '/m:exec,size=1m'", "/Mounts/0/TmpfsOptions/Options/0/0", "exec"},
      {"volumes: [{type: tmpfs, target: /m, tmpfs: {mode: 0750}}]", "/Mounts/0/TmpfsOptions/Mode", 0750},
      {bind + "{recursive: disabled}}]", "/Mounts/0/BindOptions/NonRecursive", true}};
  for (const auto& [settings, path, expected] : cases) {
    const Json container = container_of(settings);
    ASSERT_TRUE(container.is_object()) << settings << ": " << container;
    EXPECT_EQ(container.value(Json::json_pointer(path), Json()), expected) << settings << ": " << container;
  }
}

TEST(AppsApiSettings, AServiceWithoutThemIsNotUpdated) {
  EXPECT_EQ(container_of("tmpfs: '/m:size=1m'"), Json::parse(R"({"Mounts": [{"Target": "/m"}]})"));
}

}  // namespace terrace::api_settings_test
