// Tests how a folder becomes a version: what is translated, warned of and refused. acceptance/compose compares the
// reading itself with docker compose.
#include "app/versions/package.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text.h"

namespace terrace {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;

FileReader folder_with(AppFiles files) {
  return [files = std::move(files)](const std::string& path) {
    const auto found = files.find(path);
    return found == files.end() ? std::optional<std::string>() : found->second;
  };
}

// Returns a folder whose service web has `settings`. `rest` follows that service.
AppFiles web_service_with(const std::string& settings, const std::string& rest = "", AppFiles files = {}) {
  files["compose.yaml"] = fmt::format("services:\n  web: {{image: a, {}}}\n{}", settings, rest);
  return files;
}

Result<AppPackage, AppProblem> packaged_project(const AppFiles& files, const std::string& file = "") {
  compose::ProjectOptions options;
  if (!file.empty()) options.files = {file};
  return package_application("shop", folder_with(files), {{"TERRACE_REGION", "eu-west-1"}}, options);
}

// Returns "refused: " with the error, or the warnings.
std::string outcome_of(const AppFiles& files) {
  const Result<AppPackage, AppProblem> package = packaged_project(files);
  if (!package.ok()) return "refused: " + package.error().summary + ". " + package.error().detail;
  const auto secrets = read_secret_values(*package, folder_with(files));
  return secrets.ok() ? joined(package->warnings, "\n") : "refused: " + secrets.error().summary;
}

Json web_of(const AppFiles& files) {
  const Result<AppPackage, AppProblem> package = packaged_project(files);
  return package.ok() ? package->composition.document["services"]["web"] : Json(outcome_of(files));
}

void expect_refusals(const std::vector<std::pair<AppFiles, std::string>>& cases) {
  for (const auto& [files, message] : cases)
    EXPECT_THAT(outcome_of(files), testing::AllOf(testing::StartsWith("refused: "), HasSubstr(message)));
}

TEST(AppsPackage, HoldsOneComposeFileAndTheConfigs) {
  const auto package = packaged_project(web_service_with(
      "env_file: web.env, environment: {COST: $$5, R: $TERRACE_REGION}, configs: [page], secrets: [a, b]",
      "configs: {page: {file: page.html}}\nsecrets: {a: {file: a.txt}, b: {environment: B}}",
      {{".env", "B=very-secret"}, {"web.env", "A='x\ny'"}, {"page.html", "<p>$x"}, {"compose.override.yaml", "{}"}}));
  ASSERT_TRUE(package.ok()) << package.error().summary;
  EXPECT_EQ(package->sources,
            (std::vector<std::string>{".env", "compose.yaml", "compose.override.yaml", "web.env", "page.html"}));
  EXPECT_EQ(package->files.size(), 2U);
  EXPECT_THAT(package->files.at("compose.yaml"), Not(HasSubstr("very-secret")));
  EXPECT_EQ(package->composition.configs.at("page"), "<p>$x");
  EXPECT_EQ(package->composition.document["services"]["web"]["environment"],
            Json({{"A", "x\ny"}, {"COST", "$5"}, {"R", "eu-west-1"}}));
  EXPECT_EQ(*read_secret_values(*package, folder_with({{"a.txt", "1\n"}})),
            (std::map<std::string, std::string>{{"a", "1\n"}, {"b", "very-secret"}}));
}

TEST(AppsPackage, ReadsANamedFileAlone) {
  const AppFiles files = web_service_with("", "", {{"compose.override.yaml", "services: {web: {image: b}}"}});
  EXPECT_EQ(web_of(files)["image"], "b");
  const auto alone = packaged_project(files, "compose.yaml");
  EXPECT_EQ(alone->composition.document["services"]["web"]["image"], "a");
  EXPECT_THAT(alone->warnings, testing::ElementsAre(HasSubstr("compose.override.yaml is not used")));
}

TEST(AppsPackage, NeedsOnlyTheVariablesThatAreDeployed) {
  const AppFiles files =
      web_service_with("build: {args: [\"A=${A:?}\"]}, user: $B, x-mine: $C",
                       "  debug: {image: '${D:?}', profiles: [d], ports: ['$E:80'], configs: [c]}\n"
                       "configs: {c: {file: none}}",
                       {{".env", "F=$G\n"}, {"compose.override.yaml", "services: {web: {user: me}}"}});
  EXPECT_EQ(web_of(files)["user"], "me");
  for (const char* settings : {"user: $G", "user: $F", "ports: ['${G}:80']", "environment: [$G]", "scale: $G",
                               "env_file: $G", "networks: [$G]", "extends: $G", "profiles: [$G]", "volumes: ['$G:/a']"})
    EXPECT_THAT(outcome_of(web_service_with(settings, "", {{".env", "F=$G\n"}})), HasSubstr("shop needs ${G}"))
        << settings;
}

// docs/terraform/differences.md lists these.
TEST(AppsPackage, KeepsWhatComposeDamages) {
  EXPECT_EQ(
      web_of(web_service_with("environment: {A: 1.10, B: 0440, C: '${S:-{{.Task.Slot}}}', D: '${S:-{}} ${U:-{}}'}", "",
                              {{".env", "U=\nS=s"}}))["environment"],
      Json({{"A", "1.10"}, {"B", "0440"}, {"C", "s"}, {"D", "s {}"}}));
  EXPECT_EQ(web_of(web_service_with("user: $B", "", {{".env", "A=1\rB=2\r"}}))["user"], "2");
  EXPECT_EQ(web_of(web_service_with(
                "environment: [A=1, B=2]", "",
                {{"compose.override.yaml", "services: {web: {environment: {A: !reset null}}}"}}))["environment"],
            Json({{"B", "2"}}));
}

TEST(AppsPackage, TranslatesForSwarmMode) {
  const auto expect = [](const AppFiles& files, const char* key, const char* expected) {
    EXPECT_EQ(web_of(files)[key], Json::parse(expected)) << files.at("compose.yaml");
  };
  expect(web_service_with("tmpfs: [/a, '/b:size=1k,ro'], shm_size: 1m"), "volumes",
         R"([{"type": "tmpfs", "target": "/a"},
      {"type": "tmpfs", "target": "/b", "read_only": true, "tmpfs": {"size": 1024}},
      {"type": "tmpfs", "target": "/dev/shm", "tmpfs": {"size": 1048576}}])");
  expect(web_service_with("ports: [{target: 80, published: 8000-8001}, '0.0.0.0:53:53/udp', '[::]:53:53/udp', 2379]"),
         "ports", R"(["8000:80", "8001:80", "53:53/udp", "2379"])");
  expect(web_service_with("ports: ['8022:22', '2379:2379/udp']"), "ports", R"(["8022:22", "2379:2379/udp"])");
  expect(web_service_with("entrypoint: [], command: sh -c 'a b'"), "entrypoint", R"(["sh", "-c", "a b"])");
  expect(web_service_with("environment: {A: '{{x}}', B: '{{.Task.Slot}}'}"), "environment",
         R"({"A": "{{\"{{\"}}x}}", "B": "{{.Task.Slot}}"})");
  expect(web_service_with("security_opt: ['label:disable', no-new-privileges, label=nested]"), "security_opt",
         R"(["label:disable", "no-new-privileges"])");
  expect(web_service_with("network_mode: host"), "networks", R"(["host"])");
  expect(web_service_with("restart: 'on-failure:3', scale: 2, mem_limit: 1g"), "deploy",
         R"({"labels": {}, "replicas": 2,
      "restart_policy": {"condition": "on-failure", "max_attempts": 3}, "resources": {"limits": {"memory": "1g"}}})");
  expect(web_service_with("", "  app: {image: b, depends_on: {web: {condition: service_completed_successfully}}}"),
         "deploy", R"({"labels": {"terrace.migration": "0"}, "restart_policy": {"condition": "on-failure"}})");
  const auto plain = packaged_project(web_service_with("", "networks: {default: {driver_opts: {encrypted: false}}}"));
  EXPECT_EQ(plain->composition.document["networks"]["default"]["driver_opts"], Json::object());
}

TEST(AppsPackage, AVolumeWithoutANameKeepsItsKey) {
  EXPECT_EQ(web_of(web_service_with("volumes: [/b]"))["volumes"][0]["source"], "web-b-cf3d17");
}

TEST(AppsPackage, WarnsOfWhatChanges) {
  const std::vector<std::pair<AppFiles, std::string>> cases = {
      {web_service_with("build: ."), "web runs a as it was pushed"},
      {web_service_with("privileged: true, pid: host"), "web runs without pid, privileged, which"},
      {web_service_with("networks: {default: {ipv4_address: 10.0.0.9}}"), "without networks.ipv4_address"},
      {web_service_with("environment: {DB_PASSWORD: x}"), "web stores DB_PASSWORD unencrypted"},
      {web_service_with("environment: [NONE]"), "web runs without NONE, which .env does not set"},
      {web_service_with("env_file: [{path: ../x.env, required: false}]"), "web runs without ../x.env"},
      {web_service_with("deploy: {mode: global, restart_policy: {condition: none}}"), "is not restarted"},
      {web_service_with("command: a && b"), "only up to the first shell operator"},
      {web_service_with("ports: [{target: 80, host_ip: 127.0.0.1}]"), "does not publish port 80"},
      {web_service_with("volumes: ['data:/a', /b]", "volumes: {data: }"),
       "web has a local volume, so it waits while no node has that disk."},
      {web_service_with("volumes: [/b], deploy: {mode: global}"), "not backed up"},
      {web_service_with("volumes: ['/srv:/a']"), "is lost with that node: /srv."},
      {web_service_with("volumes: ['/var/run/docker.sock:/s']"), "root access to its node"},
      {web_service_with("tmpfs: '/a:uid=1'"), "without the tmpfs option uid=1"},
      {web_service_with("volumes: [{type: bind, source: /a, target: /b, bind: {recursive: readonly}}]"),
       "without recursive"},
      {web_service_with("security_opt: [label=nested]"), "without the security_opt label=nested"},
      {web_service_with("networks: [p]", "networks: {p: {external: true}}"), "must define it, with name: p."},
      {web_service_with("", "networks: {p: {name: proxy}}"), "The network p is not created"},
      {web_service_with("deploy: {placement: {constraints: [node.labels.disk == ssd]}}"), "web waits for a node with"},
      {web_service_with("", "name: other"), "The application is called shop"},
      {web_service_with("", "", {{"docker-compose.yml", ""}}), "docker-compose.yml is not used"}};
  for (const auto& [files, warning] : cases)
    EXPECT_THAT(outcome_of(files), testing::AllOf(HasSubstr(warning), Not(HasSubstr("refused"))));
  EXPECT_EQ(
      outcome_of(web_service_with("privileged: false, volumes: ['d:/a'], restart: always, x-a: 1, deploy: {x-b: 1}",
                                  "volumes: {d: {driver_opts: {type: nfs}}}")),
      "");
}

TEST(AppsPackage, RefusesThePortsOfNodesHoweverTheyAreWritten) {
  for (const auto& [port, protocol] : {std::pair{22, "tcp"},
                                       {2377, "tcp"},
                                       {2379, "tcp"},
                                       {2380, "tcp"},
                                       {4789, "udp"},
                                       {7946, "tcp"},
                                       {7946, "udp"},
                                       {9977, "tcp"},
                                       {9978, "tcp"}}) {
    for (const char* form :
         {"'{0}:80/{1}'", "'0{0}:80/{2}'", "'0.0.0.0:{0}:80/{1}'", "'[::]:{0}:80/{1}'", "'{3}-{0}:80-81/{1}'",
          "'{3}-{0}:80/{1}'", "'${{P:-{0}}}:80/{1}'", "{{target: 80, published: {0}, protocol: {1}}}",
          "{{target: 80, published: '{3}-{0}', protocol: {2}, mode: host}}"}) {
      const std::string entry = fmt::format(fmt::runtime(form), port, protocol, ascii_upper(protocol), port - 1);
      EXPECT_THAT(outcome_of(web_service_with("ports: [" + entry + "]")), HasSubstr("refused: web can't publish port"))
          << entry;
    }
  }
}

TEST(AppsPackage, RefusesWhatCannotRun) {
  const auto constrained = [](const std::string& constraint) {
    return web_service_with("deploy: {placement: {constraints: ['" + constraint + "']}}");
  };
  expect_refusals(
      {{{}, "No Compose file found"},
       {{{"compose.yaml", ""}}, "compose.yaml has no services"},
       {{{"compose.yaml", "services: {web: {build: .}}"}}, "web has \"build\" but no \"image\""},
       {{{"compose.yaml", "services: {web: {image: 'A:'}}"}}, "web has the invalid image"},
       {{{"compose.yaml", "services: {a.b: {image: a}}"}}, "Invalid service name"},
       {{{"compose.yaml", "{services: {}},"}}, "line 1, column 15: unexpected text"},
       {web_service_with("profiles: [live]"), "shop has no service to run"},
       {web_service_with("enviroment: {}"), "under services.web. Did you mean \"environment\"?"},
       {web_service_with("deploy: {replicas: many}"), "Invalid services.web.deploy.replicas. It must be a whole"},
       {web_service_with("user: !secret x"), "neither !reset nor !override"},
       {web_service_with("deploy: {mode: global, replicas: 2}"), "both mode: global and replicas"},
       {web_service_with("mem_limit: 512"), "Add a unit"},
       {web_service_with("volumes: ['cache:/c']"), "web uses the volume cache, which is not defined"},
       {web_service_with("networks: [n]"), "the network n, which"},
       {web_service_with("configs: [c]"), "the config c, which"},
       {web_service_with("secrets: [s]"), "the secret s, which"},
       {web_service_with("depends_on: [db]"), "web depends on db, which is not defined"},
       {web_service_with("links: ['db:x']"), "web depends on db, which is not defined"},
       {web_service_with("depends_on: [db]", "  db: {image: b, profiles: [p]}"), "db, which is skipped"},
       {web_service_with("ports: ['80:80']", "  db: {image: b, ports: ['80:81']}"), "Both db and web publish"},
       {web_service_with("volumes: ['./data:/d']"), "web mounts ./data from this machine"},
       {web_service_with("volumes: ['C:\\data:/d']"), "from this machine"},
       {web_service_with("volumes: [{type: bind, source: data, target: /d}]"), "web mounts ./data from this machine"},
       {web_service_with("volumes: [{type: volume, target: /d, volume: {subpath: a}}]"), "without a name"},
       {web_service_with("volumes: [{type: volume, source: d, target: /d, volume: {subpath: a/../..}}]",
                         "volumes: {d: }"),
        "web has the invalid subpath"},
       {web_service_with("volumes_from: [db]"), "web can't use volumes_from"},
       {web_service_with("", "networks: {n: {driver_opts: {encrypted: ''}}}"), "Encrypted networks do not work"},
       {web_service_with("", "configs: {c: {environment: TEXT}}"), "The config c needs ${TEXT}"},
       {web_service_with("extends: web"), "\"extends\" has a cycle"},
       {web_service_with("", "include: [compose.yaml]"), "\"include\" has a cycle"},
       {web_service_with("", "", {{".env", "A=1\nB='x\n"}}), "line 2 has a quote that is not closed"},
       {web_service_with("", "", {{".env", "A=caf\xE9"}}), "line 1 is not in UTF-8"},
       {constrained("node.role == manager"), "web cannot run on any node"},
       {constrained("Node.Role==Manager"), "web cannot run on any node"},
       {constrained("node.role != worker"), "web cannot run on any node"},
       {constrained("node.labels.role == etcd"), "web cannot run on any node"},
       {constrained("node.role = worker"), "invalid constraint"}});
  EXPECT_EQ(outcome_of(constrained("node.role != manager")), "");
}

TEST(AppsPackage, RefusesFilesOutsideOfTheFolder) {
  const std::string outside = "../x, which is not in its folder";
  expect_refusals({{web_service_with("env_file: ../x"), outside},
                   {web_service_with("label_file: ../x"), outside},
                   {web_service_with("extends: {file: ../x, service: a}"), outside},
                   {web_service_with("", "include: [../x]"), outside},
                   {web_service_with("", "include: [{path: a/b.yaml, env_file: ../x}]"), outside},
                   {web_service_with("", "configs: {c: {file: a/../../x}}"), outside},
                   {web_service_with("", "secrets: {s: {file: ../x}}"), outside},
                   {web_service_with("", "", {{".env", "COMPOSE_FILE=compose.yaml:../x"}}), outside}});
}

TEST(AppsPackage, RefusesASecretThatWouldBeExposedOrDamaged) {
  const std::string in_clear = "The secret s would be stored unencrypted";
  const std::string from_variable = "secrets: {s: {environment: S}}", from_file = "secrets: {s: {file: s}}";
  const AppFiles dot_env = {{".env", "S=1\nURL=x:$S\n"}};
  expect_refusals({{web_service_with("", "secrets: {s: {file: ./.env}}", dot_env), in_clear},
                   {web_service_with("env_file: s", from_file, {{"s", "A=1"}}), in_clear},
                   {web_service_with("", from_file + "\nconfigs: {c: {file: t}}", {{"s", "1"}, {"t", "1"}}), in_clear},
                   {web_service_with("env_file: .env", from_variable, {{".env", "S=1"}}), in_clear},
                   {web_service_with("environment: [S]", from_variable, {{".env", "S=1"}}), in_clear},
                   {web_service_with("user: $URL", from_variable, dot_env), in_clear},
                   {web_service_with("", from_file, {{"s", "\x30\x82\xFF"}}), "The secret s is not text"},
                   {web_service_with("", from_file, {{"s", ""}}), "The secret s is empty"},
                   {web_service_with("", from_file, {{"s", std::string(4097, 'x')}}), "The secret s is too large"}});
}

TEST(AppsPackage, LimitsEveryKindOfExpansion) {
  const std::string large(900000, 'x');
  const auto repeated = [](const char* pattern) {
    std::string text;
    for (int i = 1; i <= 30; ++i) text += fmt::format(fmt::runtime(pattern), i, i - 1);
    return text;
  };
  const std::string text = large.substr(0, 20000);
  AppFiles includes = web_service_with("", "include: [30]", {{"0", "{}"}});
  for (int i = 1; i <= 30; ++i) includes[std::to_string(i)] = fmt::format("include: [{0}, {0}]", i - 1);
  const std::string limit = "exceed the limit of 16 MiB";
  expect_refusals(
      {{web_service_with("", "x-0: &a0 " + text + repeated("\nx-{0}: &a{0} [*a{1}, *a{1}]")), limit},
       {web_service_with("", "", {{".env", "V0=" + text + repeated("\nV{0}=$V{1}$V{1}")}}),
        "within the limit of 1048576 bytes"},
       {web_service_with("command: [" + repeated("$V,") + "]", "", {{".env", "V='" + large + "'"}}), limit},
       {web_service_with("", repeated("  s{0}: {{environment: [V]}}\n"), {{".env", "V='" + large + "'"}}), limit},
       {web_service_with("user: $V", repeated("  s{0}: {{extends: web}}\n"), {{".env", "V='" + large + "'"}}), limit},
       {web_service_with("", repeated("  s{0}: {{env_file: e}}\n"), {{"e", "#" + large}}), limit},
       {web_service_with("", "configs:\n" + repeated("  c{0}: {{file: c}}\n"), {{"c", large}}), limit},
       {web_service_with("ports: ['10000-65000:10000-65000', '10000-65000:10000-65000/udp']"), limit},
       {includes, limit},
       {web_service_with("command: $V", "", {{".env", "V=" + joined(std::vector<std::string>(300000, "a"), " ")}}),
        limit},
       {web_service_with("user: $V, hostname: $V", "", {{".env", "V='" + large + "'"}}), "and the limit is 1048576"}});
}

}  // namespace
}  // namespace terrace
