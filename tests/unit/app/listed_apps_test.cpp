// Tests what a listed application is refused, and what it gets.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/admission/admission.h"
#include "app/registry/ecr_login.h"
#include "app/render/listing.h"
#include "app/versions/package.h"
#include "base/json_fields.h"

namespace terrace {
namespace listed_apps_test {

using Json = nlohmann::json;
using testing::HasSubstr;

ListedApp listed_shop() {
  return {"arn:role", "1.dkr.ecr.eu-west-1.amazonaws.com/harbor/shop", "/harbor/apps/shop", "", false, false};
}

// `web` is merged into the one service, and `rest` into the document.
AppFiles files_with(const std::string& web, const std::string& rest = "{}") {
  Json document{{"services", {{"web", {{"image", "a"}}}}}};
  document["services"]["web"].merge_patch(Json::parse(web));
  document.merge_patch(Json::parse(rest));
  return {{"compose.yaml", json_text(document)}};
}

Result<AppPackage, AppProblem> packaged(const AppFiles& files) {
  const FileReader read = [&](const std::string& path) {
    return files.contains(path) ? std::optional(files.at(path)) : std::nullopt;
  };
  return package_application("shop", read, {});
}

// Checks a version that was stored without `terrace apps`.
std::string refusal_of(const AppFiles& files, const ListedApp* listed) {
  const ListedApps applications = listed == nullptr ? ListedApps() : ListedApps{{"shop", *listed}};
  const Status<AppProblem> checked =
      admit("shop", read_composition("shop", files, {}).value(), {.applications = &applications});
  return checked.ok() ? "" : checked.error().summary;
}

TEST(ListedApps, AConfinedApplicationCannotReachItsNodeOrAnother) {
  const std::vector<std::array<const char*, 3>> cases = {
      {R"({"network_mode": "host"})", "{}", "the host network"},
      {"{}", R"({"networks": {"a": {"external": true, "name": "host"}}})", "the host network"},
      {"{}", R"({"networks": {"host": {"external": true, "name": "blog_default"}}})", "external"},
      {R"({"cap_add": ["SYS_ADMIN"]})", "{}", "cap_add"},
      {R"({"security_opt": ["label=disable"]})", "{}", "security_opt"},
      {R"({"security_opt": ["no-new-privileges", "label=type:spc_t"]})", "{}", "security_opt"},
      {R"({"security_opt": ["seccomp=unconfined"]})", "{}", "security_opt"},
      {R"({"security_opt": ["apparmor:unconfined"]})", "{}", "security_opt"},
      {R"({"deploy": {"labels": ["terrace.selinux=disable"]}})", "{}", "security_opt"},
      {R"({"volumes": [{"type": "bind", "source": "/", "target": "/a", "read_only": true}]})", "{}", "bind mount /"},
      {R"({"volumes": ["/var/run/docker.sock:/a"]})", "{}", "bind mount"},
      {R"({"volumes": ["../..:/a"]})", "{}", "bind mount"},
      {R"({"volumes": ["~:/a"]})", "{}", "bind mount"},
      {R"({"volumes": ["c:/a:/b"]})", "{}", "bind mount"},
      {R"({"logging": {"driver": "awslogs"}})", "{}", "logging driver awslogs"},
      {R"({"logging": {"driver": "syslog"}})", "{}", "logging driver syslog"},
      {R"({"networks": {"default": {"driver_opts": {"a": "b"}}}})", "{}", "driver_opts"},
      {R"({"ports": ["9970-9979:80"]})", "{}", "port 9977/tcp"},
      {R"({"ports": ["4789:1/UDP"]})", "{}", "port 4789/udp"},
      {R"({"ports": ["+22:22"]})", "{}", "the port"},
      {R"({"ports": [{"target": 1, "published": 2379, "mode": "host"}]})", "{}", "port 2379/tcp"},
      {R"({"ports": [{"target": 1, "published": "2379.0"}]})", "{}", "the port"},
      {R"({"image": "1.dkr.ecr.eu-west-1.amazonaws.com/harbor/shop2:1"})", "{}", "of another application"},
      {"{}", R"({"volumes": {"a": {"driver_opts": {"o": "bind", "device": "/"}}}})", "driver_opts"},
      {"{}", R"({"volumes": {"a": {"driver": "plugin"}}})", "the driver plugin"},
      {"{}", R"({"volumes": {"a": {"name": "blog_data"}}})", "name"},
      {"{}", R"({"volumes": {"blog_data": {"external": true}}})", "external"},
      {"{}", R"({"networks": {"a": {"external": {"name": "blog_default"}}}})", "external"},
      {"{}", R"({"networks": {"a b": {"External": true}}})", "External"},
      {"{}", R"({"networks": {"a": {"name": "blog_default"}}})", "name"},
      {"{}", R"({"networks": {"a": {"driver": "host"}}})", "the driver host"},
      {R"({"networks": {"https": {"aliases": ["blog_web.blog_https"]}}})", "{}", "aliases on the network https"},
      {R"({"networks": {"HTTPS": {"aliases": ["a"]}}})", "{}", "aliases on the network HTTPS"},
      {R"({"hostname": "tasks.blog_web.blog_https"})", "{}", "the hostname"},
      {R"({"hostname": "tasks.blog{{printf \"%c\" 95}}web"})", "{}", "the hostname"},
      {R"({"hostname": "tasks.my{{.Service.Name}}.my{{.Service.Name}}"})", "{}", "the hostname"},
      {R"({"ports": ["9980:80"]})", "{}", "port 9980/tcp"},
      {R"({"ports": [{"target": 1, "published": 65558}]})", "{}", "the port"},
      {R"({"image": "sha256:ab"})", "{}", "the image sha256:ab"},
      {R"({"labels": ["terrace.run=1"]})", "{}", "the label terrace.run"},
      {R"({"deploy": {"labels": {"terrace.run-of": "1"}}})", "{}", "the label terrace.run-of"},
      {"{}", R"({"services": {"blog_web.blog_https": {"image": "a"}}})", "the service name"},
      {"{}", R"({"networks": {"Https": {"ipam": {"config": [{"subnet": "10.0.0.0/16"}]}}}})", "ipam"},
      {"{}", R"({"networks": {"a": {"external": {}}}})", "external"},
      {"{}", R"({"configs": {"a": {"external": true}}})", "external"}};
  const ListedApp confined = listed_shop();
  ListedApp trusted = confined;
  trusted.host_access = true;
  for (const auto& [web, rest, named] : cases) {
    const AppFiles files = files_with(web, rest);
    EXPECT_THAT(refusal_of(files, &confined), HasSubstr(named)) << web << rest;
    EXPECT_EQ(refusal_of(files, &trusted) + refusal_of(files, nullptr), "") << web << rest;
  }
}

TEST(ListedApps, AnOrdinaryApplicationIsAccepted) {
  const auto package = packaged(files_with(
      R"({"image": "1.dkr.ecr.eu-west-1.amazonaws.com/harbor/shop:1", "cap_drop": ["ALL"], "tmpfs": ["/t"],
          "security_opt": ["no-new-privileges:true"],
          "ports": ["80:80", "53:53/udp", "81", {"target": 1, "published": 82, "mode": "host"}], "configs": ["c"],
          "volumes": ["/cache", "d:/d", "s:/s"], "logging": {"driver": "local"}, "networks": ["back", "default"],
          "hostname": "web-{{.Task.Slot}}.example.com",
          "deploy": {"labels": {"terrace.https": "example.com:80"}}})",
      R"({"volumes": {"d": {}, "s": {"labels": {"terrace.shared": "True"}}}, "configs": {"c": {"content": "a"}},
          "networks": {"back": {"driver": "bridge", "internal": true}}})"));
  const ListedApp listed = listed_shop();
  EXPECT_EQ(refusal_of(package.value().files, &listed), "");
  EXPECT_THAT(refusal_of(package->files, nullptr), HasSubstr("s is shared, and shop is not a listed application"));
}

TEST(ListedApps, ASharedVolumeStaysInItsFolder) {
  ListedApp trusted = listed_shop();
  trusted.host_access = true;
  for (const char* volumes : {R"({"../blog/a": {"labels": {"terrace.shared": "true"}}})",
                              R"({"a": {"labels": {"terrace.shared": "true"}, "name": "b"}})",
                              R"({"a": {"labels": {"terrace.shared": "true"}, "driver_opts": {"o": "ro"}}})"}) {
    const AppFiles files = files_with("{}", fmt::format(R"({{"volumes": {}}})", volumes));
    EXPECT_THAT(refusal_of(files, &trusted), HasSubstr("shared")) << volumes;
    EXPECT_FALSE(packaged(files).ok()) << volumes;
  }
  EXPECT_FALSE(packaged(files_with("{}", R"({"volumes": {"a": {"labels": {"terrace.shared": "yes"}}}})")).ok());
}

TEST(ListedApps, ServicesGetTheRoleTheLogGroupAndEfs) {
  const AppFiles files = files_with(R"({"volumes": ["up:/up"], "environment": {"AWS_REGION": "mine"}})",
                                    R"({"volumes": {"up": {"labels": {"terrace.shared": "true"}}}})");
  AppPackage package = packaged(files).value();
  EXPECT_THAT(package.warnings, testing::IsEmpty());
  EXPECT_THAT(shared_folders("shop", package.composition), testing::ElementsAre("/apps/shop/up"));
  Json& document = package.composition.document;
  document["services"]["web"]["labels"]["terrace.credentials"] = "forged";  // in a version that bypassed the command
  apply_listing("shop", {listed_shop(), "eu-west-1", "169.254.170.2", "ID", "", {"fs-1.efs.example", ""}},
                package.composition);
  const Json& web = document["services"]["web"];
  EXPECT_EQ(web["environment"], Json::parse(R"({"AWS_REGION": "mine", "AWS_DEFAULT_REGION": "mine",
      "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "/etc/terrace/role-token",
      "AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://169.254.170.2:9977/v2/credentials/ID"})"));
  EXPECT_EQ(web["labels"]["terrace.credentials"], "ID");
  EXPECT_EQ(web["cap_drop"], Json::array({"NET_RAW"}));
  EXPECT_EQ(web["logging"], Json::parse(R"({"driver": "awslogs", "options": {"awslogs-group": "/harbor/apps/shop",
      "awslogs-region": "eu-west-1", "mode": "non-blocking", "tag": "{{.Name}}"}})"));
  const Json& volume = document["volumes"]["up"];
  EXPECT_THAT(text_at(volume, "name"), testing::MatchesRegex("shop_up_[0-9a-f]{8}"));
  EXPECT_EQ(volume["driver_opts"], Json::parse(R"({"type": "nfs", "device": ":/apps/shop/up",
      "o": "addr=fs-1.efs.example,nfsvers=4.1,rsize=1048576,wsize=1048576,hard,timeo=600,retrans=2,noresvport"})"));
}

TEST(ListedApps, ATokenIsDueAfterFourOfItsTwelveHours) {
  constexpr int64_t kHour = 3600;
  const std::string id = ecr_login_id(100, 100 + 12 * kHour);
  EXPECT_EQ(token_age(id, 99 + 4 * kHour), TokenAge::kFresh);
  EXPECT_EQ(token_age(id, 100 + 4 * kHour), TokenAge::kDue);
  EXPECT_EQ(token_age(id, 100 + 8 * kHour), TokenAge::kOverdue);
  EXPECT_EQ(token_age("", 100), TokenAge::kDue);
}

}  // namespace listed_apps_test
}  // namespace terrace
