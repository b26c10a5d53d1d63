// Tests the reading of stored versions, whose meaning never changes, and the files of an application.
#include "app/compat/compose.h"

#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/compat/variables.h"
#include "base/json_fields.h"
#include "compose/yaml.h"
#include "node/apps/deploy/repository.h"

namespace terrace::node {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;

Result<Json> read_yaml(const std::string& text) {
  compose::Budget budget;
  return compose::read_plain_yaml(text, budget);
}

Result<Composition, AppProblem> read(const AppFiles& files) {
  return read_composition("web", files, {{"TERRACE_REGION", "eu-west-1"}});
}
Result<Composition, AppProblem> read(const std::string& compose) {
  return read(AppFiles{{"compose.yaml", compose}});
}
Json rendered_service(const std::string& body) {
  const Result<Composition, AppProblem> read_one = read("services:\n  web:\n    image: nginx:1.27\n" + body);
  return read_one.ok() ? read_one->document["services"]["web"] : Json(read_one.error().summary);
}

TEST(AppsYaml, KeepsScalarsAsTheyWereWritten) {
  EXPECT_EQ(*read_yaml("a: 1.10\nb: 0440\nc: on\nd:\ne: 'null'\nf: 2026-01-02\ng: 22:22\n"), Json({{"a", "1.10"},
                                                                                                   {"b", "0440"},
                                                                                                   {"c", "on"},
                                                                                                   {"d", nullptr},
                                                                                                   {"e", "null"},
                                                                                                   {"f", "2026-01-02"},
                                                                                                   {"g", "22:22"}}));
}

TEST(AppsYaml, ExpandsAliasesAndMergeKeys) {
  EXPECT_EQ(*read_yaml("x: &x {a: 1, b: 2}\ny:\n  b: 3\n  <<: *x\nz: {<<: [*x, {c: 4}]}\n"),
            Json({{"x", {{"a", "1"}, {"b", "2"}}},
                  {"y", {{"a", "1"}, {"b", "3"}}},
                  {"z", {{"a", "1"}, {"b", "2"}, {"c", "4"}}}}));
}

TEST(AppsYaml, ReadsFilesAsWindowsSavesThem) {
  const Json desired = {{"services", {{"web", {{"image", "a"}}}}}};
  const std::string text = "services:\n  web:\n    image: a\n";
  EXPECT_EQ(*read_yaml("\xEF\xBB\xBF" + text), desired);
  EXPECT_EQ(*read_yaml("services:\r\n  web:\r\n    image: a\r\n"), desired);
  EXPECT_EQ(*read_yaml("services:\r  web:\r    image: a\r"), desired);
  std::string wide = "\xFF\xFE";
  for (const char c : text) wide += {c, '\0'};
  EXPECT_EQ(*read_yaml(wide), desired);
}

TEST(AppsYaml, ReportsErrorsWithTheirLocation) {
  EXPECT_THAT(read_yaml("a:\n\tb: 1\n").error().message, HasSubstr("line 2"));
  EXPECT_THAT(read_yaml("a:\n\tb: 1\n").error().message, HasSubstr("with a tab. Use spaces"));
  EXPECT_THAT(read_yaml("a:\xC2\xA0\n  b: 1\n").error().message, HasSubstr("line 1 has a non-breaking space"));
  EXPECT_THAT(read_yaml("```yaml\na: 1\n```\n").error().message, HasSubstr("line 1 is not YAML"));
  EXPECT_THAT(read_yaml("a: 1\na: 2\n").error().message, HasSubstr("\"a\""));
  EXPECT_THAT(read_yaml("a: caf\xE9\n").error().message, HasSubstr("UTF-8"));
  EXPECT_THAT(read_yaml("a: 1\n---\nb: 1\n").error().message, HasSubstr("more than one YAML document"));
  EXPECT_THAT(read_yaml(std::string(2U << 20U, 'a')).error().message, HasSubstr("the limit is"));
}

TEST(AppsYaml, RejectsUnboundedExpansion) {
  std::string bomb = "a0: &a0 [x,x,x,x,x,x,x,x,x,x]\n";
  for (int i = 1; i < 9; ++i) {
    bomb += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [";
    for (int j = 0; j < 10; ++j) bomb += (j == 0 ? "*a" : ",*a") + std::to_string(i - 1);
    bomb += "]\n";
  }
  EXPECT_THAT(read_yaml(bomb).error().message, HasSubstr("after its aliases are expanded"));
  EXPECT_THAT(read_yaml(std::string(60, '[') + std::string(60, ']')).error().message, HasSubstr("50 levels deep"));
  EXPECT_THAT(read_yaml(std::string(1000000, '[')).error().message, HasSubstr("200000 brackets and commas"));
}

TEST(AppsVariables, KeepTheirReleasedForms) {
  compose::Budget budget;
  const Variables variables = {{"TAG", "1.27"}, {"EMPTY", ""}};
  const auto text = [&](const std::string& from) {
    const Result<std::string> result = with_variables(from, variables, budget);
    return result.ok() ? *result : "needs " + result.error().message;
  };
  EXPECT_EQ(text("nginx:$TAG-${TAG}"), "nginx:1.27-1.27");
  EXPECT_EQ(text("$$TAG costs 5$$"), "$TAG costs 5$");
  EXPECT_EQ(text("${NONE:-a}${EMPTY:-b}${EMPTY-c}${NONE-${TAG}}"), "ab1.27");
  EXPECT_EQ(text("${TAG:+yes}${NONE:+yes}${EMPTY+set}${EMPTY:+yes}"), "yesset");
  EXPECT_EQ(text("a${NONE}"), "needs ${NONE}");
  EXPECT_EQ(text("${NONE:?set it}"), "needs ${NONE}: set it");
  EXPECT_EQ(text("5$"), "needs $$ in place of a single $");
  EXPECT_EQ(text("${TAG"), "needs a closing brace after ${");
}

TEST(AppsVariables, ComeFromEnvFiles) {
  compose::Budget budget;
  const std::string text =
      "\xEF\xBB\xBF# a comment\r\nA=1\r\n export B = \"two # words\\n\" # not this\nC='$A'\nD=$A-${A}\nE=a#b # "
      "c\nF=\n\nG\n";
  EXPECT_EQ(
      *read_env_file(text, {{"G", "7"}}, budget),
      (Variables{{"A", "1"}, {"B", "two # words\n"}, {"C", "$A"}, {"D", "1-1"}, {"E", "a#b"}, {"F", ""}, {"G", "7"}}));
  EXPECT_EQ(read_env_file("A=1\nno value\n", {}, budget).error().message, "line 2 is not NAME=VALUE");
  EXPECT_EQ(read_env_file("A='1\n", {}, budget).error().message, "the quotes in line 1 are not closed");
  EXPECT_EQ(read_env_file("A=$NONE\n", {}, budget).error().message, "line 1 needs ${NONE}");
}

TEST(AppsCompose, ConvertsNumbersAndBooleansByKey) {
  const Json web = rendered_service(
      "    tty: yes\n    user: 1000\n    command: [sleep, 10]\n    environment: {A: on, B: 1.10, C: 0440}\n"
      "    ports: [80, \"${PORT:-8080}:80\", {target: \"80\", published: \"8000\", mode: host}]\n"
      "    configs: [{source: a, mode: 0440}]\n"
      "    deploy: {replicas: \"2\", mode: replicated, update_config: {max_failure_ratio: 0.5}, resources: {limits: "
      "{cpus: 0.5}}}\n");
  EXPECT_EQ(web["tty"], true);
  EXPECT_EQ(web["user"], "1000");
  EXPECT_EQ(web["command"], Json({"sleep", "10"}));
  EXPECT_EQ(web["environment"], Json({{"A", "on"}, {"B", "1.10"}, {"C", "0440"}}));
  EXPECT_EQ(web["ports"], Json({"80", "8080:80", {{"target", 80}, {"published", 8000}, {"mode", "host"}}}));
  EXPECT_EQ(web["configs"][0]["mode"], 0440);
  EXPECT_EQ(web["deploy"]["replicas"], 2);
  EXPECT_EQ(web["deploy"]["update_config"]["max_failure_ratio"], 0.5);
  EXPECT_EQ(web["deploy"]["resources"]["limits"]["cpus"], "0.5");
}

TEST(AppsCompose, ConvertsComposeOnlySettings) {
  EXPECT_EQ(rendered_service("    restart: \"no\"\n")["deploy"]["restart_policy"], Json({{"condition", "none"}}));
  EXPECT_EQ(rendered_service("    restart: on-failure:3\n")["deploy"]["restart_policy"],
            Json({{"condition", "on-failure"}, {"max_attempts", 3}}));
  EXPECT_EQ(rendered_service("    restart: unless-stopped\n")["deploy"]["restart_policy"],
            Json({{"condition", "any"}}));
  EXPECT_EQ(rendered_service("    mem_limit: 512m\n")["deploy"]["resources"]["limits"]["memory"], "512m");
  EXPECT_FALSE(rendered_service("    container_name: x\n    depends_on: [db]\n").contains("depends_on"));
  const Json limited = rendered_service("    scale: 3\n    pids_limit: 50\n")["deploy"];
  EXPECT_EQ(limited["replicas"], 3);
  EXPECT_EQ(limited["resources"]["limits"]["pids"], 50);
  const Result<Composition, AppProblem> host = read("services:\n  web:\n    image: a\n    network_mode: host\n");
  EXPECT_EQ(host->document["services"]["web"]["networks"], Json::array({"host"}));
  EXPECT_EQ(host->document["networks"]["host"], Json({{"external", true}, {"name", "host"}}));
}

// A deploy would now refuse this folder, or read it differently.
TEST(AppsCompose, KeepsTheMeaningOfAVersionWithTheUsersFiles) {
  const Result<Composition, AppProblem> result = read(AppFiles{
      {"docker-compose.yaml",
       "services:\n"
       "  web:\n    image: a\n    build: .\n    privileged: true\n    depends_on: [gone]\n    environment: {P: $P}\n"
       "    ports: [\"127.0.0.1:2380:80\", {target: 80, published: 84, host_ip: 127.0.0.1, name: web}]\n"
       "  debug:\n    image: b\n    profiles: [debug]\n"
       "networks: {default: {driver: bridge}}\nsecrets: {token: {environment: P}}\n"},
      {".env", "COMPOSE_FILE=other.yaml\nCOMPOSE_PROFILES=debug\nP=\"a\\d\"\n"}});
  ASSERT_TRUE(result.ok()) << result.error().summary;
  EXPECT_EQ(result->document["services"], Json::parse(R"({"web": {"image": "a", "environment": {"P": "ad"},
      "ports": ["2380:80", {"target": 80, "published": 84}], "deploy": {"labels": {}}}})"));
  EXPECT_EQ(result->document["networks"]["default"], Json::object());
  EXPECT_EQ(result->secrets.at("token").parameter, "token");
}

TEST(AppsCompose, LimitsWhatAVersionExpandsTo) {
  std::string variables = "V0=" + std::string(1000, 'x') + "\n";
  for (int i = 1; i < 40; ++i) variables += fmt::format("V{0}=$V{1}$V{1}\n", i, i - 1);
  EXPECT_EQ(read(AppFiles{{"compose.yaml", "services: {web: {image: a}}"}, {".env", variables}}).error().summary,
            "The application is too large");
}

TEST(AppsCompose, ReadsReferencedFiles) {
  const Result<Composition, AppProblem> result = read(
      AppFiles{{"docker-compose.yml",
                "services:\n  web:\n    image: a:${TAG}\n    env_file: [./web.env, {path: none.env, required: false}]\n"
                "    environment: [A=mine, TAG, NONE]\n"
                "configs:\n  one: {file: ./conf/one.conf}\n  two: {content: \"in ${TERRACE_REGION}\"}\n  three: "
                "{external: true}\n"
                "secrets:\n  file: {file: ./secret.txt}\n  kept: {external: true, name: other}\n"},
               {".env", "TAG=7\n"},
               {"web.env", "A=theirs\nB=2\n"},
               {"conf/one.conf", "one"}});
  ASSERT_TRUE(result.ok()) << result.error().summary;
  EXPECT_EQ(result->document["services"]["web"]["image"], "a:7");
  EXPECT_EQ(result->document["services"]["web"]["environment"], Json({{"A", "mine"}, {"B", "2"}, {"TAG", "7"}}));
  EXPECT_EQ(result->configs, (std::map<std::string, std::string>{{"one", "one"}, {"two", "in eu-west-1"}}));
  EXPECT_EQ(result->secrets.at("file").parameter, "file");
  EXPECT_EQ(result->secrets.at("kept").parameter, "other");
}

TEST(AppsCompose, ValidatesNames) {
  EXPECT_TRUE(check_app_name("web-2").ok());
  for (const char* name : {"", "Web", "my_app", "-web", "a/b", "..", "123456789012345678901234567890123"})
    EXPECT_FALSE(check_app_name(name).ok()) << name;
  EXPECT_TRUE(check_secret_key("db.pass-word_1").ok());
  for (const char* key : {"", "a/b", "a b", "\xC3\xA9"}) EXPECT_FALSE(check_secret_key(key).ok()) << key;
}

class FolderReaderTest : public testing::Test {
 protected:
  FolderReaderTest() {
    EXPECT_NE(mkdtemp(folder_.data()), nullptr);
    EXPECT_TRUE(files_.make_directories(folder_ + "/app/conf", 0755).ok());
    EXPECT_TRUE(files_.write_atomic(folder_ + "/app/conf/a", "a", 0644).ok());
    EXPECT_TRUE(files_.write_atomic(folder_ + "/key", "private", 0600).ok());
  }
  ~FolderReaderTest() override { std::filesystem::remove_all(folder_); }

  std::string folder_ = testing::TempDir() + "apps-XXXXXX";
  SystemFileSystem files_;
};

TEST_F(FolderReaderTest, ReadsNothingOutsideOfTheFolder) {
  std::filesystem::create_symlink("../key", folder_ + "/app/link");
  FolderReader reader(files_, folder_ + "/app");
  EXPECT_EQ(reader.read("./conf/../conf/a"), "a");
  for (const std::string& path :
       {std::string("../key"), folder_ + "/app/conf/a", std::string("conf"), std::string("none"), std::string("")})
    EXPECT_EQ(reader.read(path), std::nullopt) << path;
  EXPECT_THROW(reader.read("link"), AppProblem);
  EXPECT_EQ(reader.taken(), (AppFiles{{"conf/a", "a"}}));
}

TEST_F(FolderReaderTest, RejectsLargeFilesBeforeReadingThem) {
  EXPECT_TRUE(files_.write_atomic(folder_ + "/app/image", std::string((4U << 20U) + 1, ' '), 0644).ok());
  FolderReader reader(files_, folder_ + "/app");
  try {
    reader.read("image");
    FAIL() << "it was read";
  } catch (const AppProblem& problem) {
    EXPECT_EQ(problem.summary, "image is too large");
  }
}

TEST_F(FolderReaderTest, ReadsTheRepositoryAsTheCommandDoes) {
  const std::string stacks = folder_ + "/app/stacks", compose = "services: {web: {image: a}}";
  for (const std::string& folder : {stacks + "/shop", stacks + "/ssh", folder_})
    ASSERT_TRUE(files_.make_directories(folder, 0755).ok() &&
                files_.write_atomic(folder + "/compose.yaml", compose, 0644).ok());
  ASSERT_TRUE(files_.write_atomic(stacks + "/ssh/compose.override.yaml", "services: {web: {ports: ['22:22']}}", 0644));
  std::filesystem::create_directory_symlink(folder_, stacks + "/outside");
  const RepositoryView view = read_repository(files_, folder_ + "/app", [](const std::string&) { return Variables(); });
  EXPECT_THAT(view.problems, testing::ElementsAre(HasSubstr("outside the repository"), HasSubstr("port 22/tcp")));
  // An old agent has recorded the hash of the folder's files.
  AllChanges desired;
  desired["shop"].accepted = {.repository = version_of({{"compose.yaml", compose}})};
  std::vector<std::string> problems;
  EXPECT_TRUE(changes_of(view, desired, true, &problems).empty());
  EXPECT_EQ(changes_of(view, {}, true, &problems).at(0).change.repository, desired["shop"].accepted.repository);
}

TEST(AppsFiles, HaveAVersionThatFollowsTheirContent) {
  const AppFiles files = {{"compose.yaml", "a"}, {"b", "c"}};
  EXPECT_EQ(version_of(files).size(), 12U);
  EXPECT_EQ(version_of(files), version_of(AppFiles(files)));
  EXPECT_NE(version_of(files), version_of({{"compose.yaml", "a"}, {"b", "d"}}));
  EXPECT_NE(version_of(files), version_of({{"compose.yaml", "a"}, {"c", "c"}}));
}

}  // namespace
}  // namespace terrace::node
