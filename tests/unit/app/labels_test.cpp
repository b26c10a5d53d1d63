// Sweeps terrace's labels over their places, spellings and values, and tests which braces stay templates.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/versions/package.h"

namespace terrace::labels_test {

using Json = nlohmann::json;

Result<AppPackage, AppProblem> package_with(const std::map<std::string, Json>& settings) {
  Json file = Json::parse(R"({"services": {"web": {"image": "a", "volumes": ["data:/data"], "networks": ["inner"],
      "configs": ["page"]}}, "volumes": {"data": {}}, "networks": {"inner": {}},
      "configs": {"page": {"content": "a"}}})");
  for (const auto& [path, value] : settings) file[Json::json_pointer(path)] = value;
  return package_application(
      "shop",
      [&](const std::string& path) { return path == "compose.yaml" ? std::optional(file.dump()) : std::nullopt; }, {});
}

struct Label {
  std::string name, place, value;
};
constexpr const char* kDeploy = "/services/web/deploy/labels/";
constexpr const char* kVolume = "/volumes/data/labels/";

std::vector<Label> labels() {
  return {{"terrace.alarm", kDeploy, "errors"},
          {"terrace.https", kDeploy, "a.example.com:80"},
          {"terrace.rebalance", kDeploy, "False"},
          {"terrace.schedule", kDeploy, "@daily"},
          {"terrace.timeout", kDeploy, "5m"},
          {"terrace.watch", kDeploy, "5m"},
          {"terrace.disposable", kVolume, "TRUE"},
          {"terrace.shared", kVolume, "true"},
          {"terrace.disposable.paths", kDeploy, "/a, /b"}};
}

TEST(AppsLabels, EachIsValidInOnePlace) {
  for (const Label& label : labels()) {
    for (const std::string place :
         {kDeploy, kVolume, "/services/web/labels/", "/networks/inner/labels/", "/configs/page/labels/"})
      EXPECT_EQ(package_with({{place + label.name, label.value}}).ok(), place == label.place) << place << label.name;
  }
}

TEST(AppsLabels, EachMisspellingIsRefusedWithTheRightName) {
  for (const Label& label : labels()) {
    std::vector<std::string> wrong = {"T" + label.name.substr(1), " " + label.name, label.name + " ", label.name + "x"};
    for (size_t at = std::string_view("terrace.").size(); at < label.name.size(); ++at)
      wrong.push_back(std::string(label.name).erase(at, 1));
    for (const std::string& name : wrong) {
      const Result<AppPackage, AppProblem> package = package_with({{label.place + name, label.value}});
      ASSERT_FALSE(package.ok()) << name;
      EXPECT_THAT(package.error().detail, testing::HasSubstr('"' + label.name + '"'));
    }
  }
}

TEST(AppsLabels, RefusesTheLeadersLabelsAndInvalidValues) {
  for (const std::string name :
       {"idle", "run", "held", "lock", "moving", "version", "deploy", "migration", "selinux", ""})
    EXPECT_FALSE(package_with({{kDeploy + ("terrace." + name), "1"}}).ok()) << name;
  for (const Label& label : labels())
    EXPECT_EQ(package_with({{label.place + label.name, "so so"}}).ok(), label.name == "terrace.alarm") << label.name;
  EXPECT_TRUE(package_with({{kDeploy + std::string("com.example.terrace.a"), "1"}}).ok());
}

TEST(AppsLabels, WarnsOfALabelWithoutItsEffect) {
  for (const std::string name : {"terrace.timeout", "terrace.watch"})
    EXPECT_THAT(package_with({{kDeploy + name, "5m"}})->warnings, testing::Contains(testing::HasSubstr(name)));
}

TEST(AppsLabels, APublicTaskThatIsReplacedFirstMayFinishItsRequests) {
  const auto period = [](std::map<std::string, Json> settings) {
    settings["/services/web/volumes"] = Json::array();
    settings[kDeploy + std::string("terrace.https")] = "a.example.com:80";
    return package_with(settings)->composition.document["services"]["web"]["stop_grace_period"];
  };
  EXPECT_EQ(period({}), "70s");
  EXPECT_EQ(period({{"/services/web/stop_grace_period", "5s"}}), "5s");
  EXPECT_TRUE(period({{"/services/web/deploy/update_config/order", "stop-first"}}).is_null());
}

TEST(AppsTemplates, OnlySwarmsActionsStayTemplates) {
  const std::map<std::string, std::string> parts = {
      {"{{ .Node.Hostname }}", "{{ .Node.Hostname }}"},
      {"{{if .Task.Slot}}a{{else}}b{{end}}", "{{if .Task.Slot}}a{{else}}b{{end}}"},
      {R"({{"{{"}})", R"({{"{{"}})"},
      {"{{x}}", R"({{"{{"}}x}})"},
      {"{{end}}", R"({{"{{"}}end}})"},
      {"a {{ b ", R"(a {{"{{"}} b )"},
      {"\n}} ", "\n}} "}};
  for (const auto& [first, first_stored] : parts) {
    for (const auto& [second, second_stored] : parts) {
      const AppPackage package = *package_with({{"/services/web/environment/A", first + second}});
      EXPECT_EQ(package.composition.document["services"]["web"]["environment"]["A"], first_stored + second_stored);
    }
  }
}

}  // namespace terrace::labels_test
