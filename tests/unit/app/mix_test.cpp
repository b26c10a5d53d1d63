// Tests the version that mixes a good one with some services of a failed one.
#include "app/versions/mix.h"

#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/render/render.h"
#include "app/versions/package.h"
#include "app/volumes/users.h"
#include "base/json_fields.h"

namespace terrace::mix_test {

using Json = nlohmann::json;
using testing::ElementsAre;
using testing::IsEmpty;

ReadVersion read_back(AppVersion version) {
  Composition composition = read_composition("shop", version.files, {}).value();
  return {std::move(version), std::move(composition)};
}

// All its digests and values of secrets are `mark`.
ReadVersion packaged(const Json& project, const std::string& mark) {
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional(project.dump())
           : path == "secret"     ? std::optional(mark)
                                  : std::nullopt;
  };
  const Result<AppPackage, AppProblem> package = package_application("shop", read, {});
  if (!package.ok()) throw std::runtime_error(package.error().summary + ". " + package.error().detail);
  AppVersion version{package->files, "me", ""};
  version.images.emplace();
  for (const auto& [name, service] : read_services(package->composition))
    (*version.images)[name] = service.image + "@" + mark;
  for (const auto& [key, secret] : package->secrets) version.secrets[key] = mark;
  return read_back(std::move(version));
}

Json random_project(std::mt19937& random) {
  const auto one_of = [&](const char* a, const char* b) { return random() % 2 == 0 ? a : b; };
  Json project;
  for (const char* name : {"db", "web"}) {
    Json& service = project["services"][name];
    const std::string volume = one_of("a", "b"), config = one_of("a", "b"), secret = one_of("a", "b");
    const std::string network = one_of("a", "b");
    service = {{"image", name}, {"environment", {{"PRICE", one_of("$$1", "2")}}}, {"mem_limit", one_of("1g", "2g")}};
    service["restart"] = one_of("always", "on-failure:3");
    service["volumes"].push_back(volume + ":/data");
    service["configs"].push_back(config);
    service["secrets"].push_back(secret);
    service["networks"][network]["aliases"].push_back(fmt::format("{}-{}", name, one_of("x", "y")));
    project["volumes"][volume]["name"] = volume + one_of("1", "2");
    project["configs"][config]["content"] = one_of("$$old", "new");
    project["secrets"][secret]["file"] = "secret";
    project["networks"][network] = Json::object();
  }
  return project;
}

// What the tasks of a service get, whatever its keys are.
struct Seen {
  std::string fingerprint, image, config, secret, secret_value;
  std::set<std::string> volumes, networks;
  Json environment;
};

Seen seen_by(const ReadVersion& version, const std::string& name) {
  const Composition& composition = version.composition;
  const Rendering rendering =
      render("shop", "v", with_images(composition, *version.version.images), {}, version.version.secrets).value();
  const Json& service = composition.document["services"][name];
  const AppService typed = read_services(composition).at(name);
  for (const std::string& network : typed.networks)
    EXPECT_TRUE(network == "default" || composition.document["networks"].contains(network));
  const auto key = [&](const char* part) {
    return service[part][0].is_string() ? service[part][0].get<std::string>() : text_at(service[part][0], "source");
  };
  const std::string target = text_at(service["configs"][0], "target");
  const std::string secret = composition.secrets.at(key("secrets")).parameter;
  return {rendering.fingerprints.at(name),
          version.version.images->at(name),
          (target.empty() ? "/" + key("configs") : target) + composition.configs.at(key("configs")),
          secret,
          version.version.secrets.at(secret),
          mounts_in("shop", composition, typed).volumes,
          typed.networks,
          object_at(service, "environment")};
}

TEST(Mix, EachServiceGetsWhatItHadInItsOwnVersion) {
  for (unsigned seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const ReadVersion good = packaged(random_project(random), "old"), next = packaged(random_project(random), "new");
    const MixedVersion mixed = mixed_version("shop", good, {{"db", {&next, "db"}}}).value();
    EXPECT_THAT(mixed.kept, ElementsAre("db"));
    const ReadVersion mix = read_back(mixed.version);
    const Seen web = seen_by(good, "web"), db = seen_by(mix, "db"), wanted = seen_by(next, "db");
    EXPECT_EQ(seen_by(mix, "web").fingerprint, web.fingerprint);
    EXPECT_EQ(seen_by(mix, "web").volumes, web.volumes);
    EXPECT_EQ(std::tie(db.image, db.config, db.secret, db.volumes, db.environment),
              std::tie(wanted.image, wanted.config, wanted.secret, wanted.volumes, wanted.environment));
    EXPECT_EQ(db.secret_value, db.secret == web.secret ? "old" : "new");
    std::set<std::string> networks = wanted.networks;
    networks.merge(seen_by(good, "db").networks);
    EXPECT_EQ(db.networks, networks);
  }
}

TEST(Mix, AKeptServiceWithItsOwnObjectsIsNotRestarted) {
  const ReadVersion good =
      packaged(Json::parse(R"({"services": {"db": {"image": "db"}, "web": {"image": "web"}}})"), "old");
  const ReadVersion next = packaged(Json::parse(R"({
      "services": {"web": {"image": "web"}, "db": {"image": "db", "volumes": ["a:/data"], "configs": ["a"],
                   "secrets": ["a"], "networks": ["default", "a"], "ports": ["5432:5432"], "ulimits": {"nofile": 9}}},
      "volumes": {"a": {}}, "networks": {"a": {}}, "configs": {"a": {"content": "x"}},
      "secrets": {"a": {"file": "secret"}}})"),
                                    "new");
  const ReadVersion mix = read_back(mixed_version("shop", good, {{"db", {&next, "db"}}}).value().version);
  EXPECT_EQ(seen_by(mix, "db").fingerprint, seen_by(next, "db").fingerprint);
}

// A project whose service db publishes a port, and is in one network.
ReadVersion in_network(const std::string& key, const char* definition, const std::string& https = "") {
  Json project = Json::parse(R"({"services": {"db": {"image": "db", "ports": ["81:81"],
      "healthcheck": {"test": "wget http://db"}}}})");
  if (key != "default") project["services"]["db"]["networks"].push_back(key);
  if (!https.empty()) project["services"]["db"]["deploy"]["labels"]["terrace.https"] = https;
  project["networks"][key] = Json::parse(definition);
  return packaged(project, key);
}

TEST(HostNetwork, IsKnownByItsNameAndNotByItsKey) {
  const std::tuple<const char*, const char*, bool> cases[] = {
      {"host", R"({"external": true})", true},
      {"hostnet", R"({"external": true, "name": "host"})", true},
      {"hostnet", R"({"external": {"name": "host"}})", true},
      {"default", R"({"external": true, "name": "host"})", true},
      {"host", R"({"external": true, "name": "other"})", false},
      {"host", "{}", false}};
  const ReadVersion good = in_network("old", "{}");
  for (const auto& [key, definition, is_host] : cases) {
    SCOPED_TRACE(fmt::format("{}: {}", key, definition));
    ReadVersion next = in_network(key, definition);
    if (std::string_view(key) != "default") {
      const ReadVersion mix = read_back(mixed_version("shop", good, {{"db", {&next, "db"}}}).value().version);
      EXPECT_EQ(read_services(mix.composition).at("db").networks.contains("old"), !is_host);
    }
    choose_defaults(next.version, next.composition, {});
    apply_defaults("shop", next.version, next.composition);
    for (const char* setting : {"sysctls", "extra_hosts", "ports"})
      EXPECT_EQ(next.composition.document["services"]["db"].value(setting, Json()).empty(), is_host) << setting;
    const auto publish = [&] { in_network(key, definition, "a.example.com:81"); };
    if (is_host)
      EXPECT_THAT(publish, testing::ThrowsMessage<std::runtime_error>(testing::HasSubstr("on the host network")));
    else
      EXPECT_NO_THROW(publish());
  }
}

TEST(Mix, APortOrAHostGoesBackToItsOldService) {
  const auto with_address_on = [](const char* name) {
    Json project = Json::parse(R"({"services": {"db": {"image": "db"}, "web": {"image": "web"}}})");
    project["services"][name]["ports"].push_back("8000:80");
    project["services"][name]["deploy"]["labels"]["terrace.https"] = "a.example.com:80";
    return packaged(project, name);
  };
  const ReadVersion good = with_address_on("web"), next = with_address_on("db");
  const AppServices mix =
      read_services(read_back(mixed_version("shop", good, {{"db", {&next, "db"}}}).value().version).composition);
  EXPECT_THAT(mix.at("db").ports, IsEmpty());
  EXPECT_FALSE(mix.at("db").labels.contains("terrace.https"));
  EXPECT_EQ(mix.at("web").ports.size(), 1);
}

TEST(Mix, ANewValueOfASharedSecretMakesNoMix) {
  const Json project = Json::parse(R"({"secrets": {"a": {"file": "secret"}},
      "services": {"db": {"image": "db", "secrets": ["a"]}, "web": {"image": "web", "secrets": ["a"]}}})");
  const ReadVersion good = packaged(project, "old");
  ReadVersion next = good;
  EXPECT_THAT(mixed_version("shop", good, {{"db", {&next, "db"}}}).value().kept, IsEmpty());
  next.version.secrets["a"] = "new";
  EXPECT_THAT(mixed_version("shop", good, {{"db", {&next, "db"}}}).value().kept, IsEmpty());
}

}  // namespace terrace::mix_test
