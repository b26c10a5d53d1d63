// Fuzzes the agent's inputs: documents in the bucket and in etcd, its configuration, applications, and client calls.
#include <gtest/gtest.h>

#include "app/compat/variables.h"
#include "app/render/render.h"
#include "app/versions/package.h"
#include "compose/env_file.h"
#include "node/apps/state/report.h"
#include "node/apps/tasks/logs.h"
#include "node/boot/ignition.h"
#include "node/etcd/documents.h"
#include "node/etcd/etcd_calls.h"
#include "node/etcd/reboot_lock.h"
#include "node/swarm/machines.h"
#include "node/swarm/swarm_documents.h"
#include "records/apps/apps.h"
#include "records/cluster/etcd.h"
#include "support/fuzz.h"

namespace terrace::node {
namespace {

template <typename Document>
std::string fuzz_document(Result<Document> (*parse)(const std::string&), const Document& good) {
  if (!parse(to_text(good))) return "the good one is refused: " + to_text(good);
  return test::fuzz({to_text(good)}, test::round_trip(parse, [](const Document& read) { return to_text(read); }));
}

TEST(Fuzz, EtcdDocuments) {
  Marker marker;
  marker.token = "t";
  EXPECT_EQ(fuzz_document(from_text<Marker>, marker), "");
  EXPECT_EQ(fuzz_document(parse_record, Record{}), "");
  EXPECT_EQ(fuzz_document(from_text<Report>, Report{"i-1", "10.0.0.1", true, "t"}), "");
  const ClusterReport report{
      "now", 1, 2, {{Member{2, "i-1", "10.0.0.1", false, true}, {}}}, {"NOSPACE"}, "a.db", BackupAnswer{"r", "", "e"}};
  EXPECT_EQ(fuzz_document(from_text<ClusterReport>, report), "");
}

TEST(Fuzz, SwarmDocuments) {
  const Machine machine{"i-1", "10.0.0.1", {{"role", "worker"}}};
  EXPECT_EQ(fuzz_document(from_text<Machine>, machine), "");
  EXPECT_EQ(fuzz_document(from_text<Machines>, std::vector<Machine>{machine}), "");
  SwarmState state;
  state.managers = {{"i-1", "10.0.0.1"}};
  state.orphans = {"i-9"};
  EXPECT_EQ(fuzz_document(from_text<SwarmState>, state), "");
  EXPECT_EQ(fuzz_document(from_text<SwarmRecord>, SwarmRecord{"s", 3}), "");
}

TEST(Fuzz, AppDocuments) {
  const DesiredApp desired{"r", "v", {{"web", 2}}, true, "ada", "now", "v"};
  const AppRecord record{"r",  AppPhase::kRunning, {"v", {{"web", 2}}}, "d", {"web"}, {{"key", "1"}}, 7, {"u", {}}, "w",
                         "why"};
  const AppChanges changes{desired, true, {change_between({}, {"next", "v2"})}, {{"x", "bob"}}};
  EXPECT_EQ(fuzz_document(from_text<AppChanges>, changes), "");
  EXPECT_EQ(fuzz_document(from_text<AppRecord>, record), "");
  EXPECT_EQ(fuzz_document(from_text<AppVersion>, AppVersion{{{"compose.yaml", "a\n"}}, "ada", "now"}), "");
  EXPECT_EQ(fuzz_document(from_text<AppsReport>,
                          AppsReport{"now", {report_of("shop", desired, record, {ServiceView{}})}, {{"p"}}}),
            "");
  EXPECT_EQ(fuzz_document(from_text<LogRequest>, LogRequest{"shop", "web", 100, ""}), "");
  EXPECT_EQ(fuzz_document(from_text<LogResponse>, LogResponse{{{"now", "web.1", "hello"}}, ""}), "");
}

TEST(Fuzz, ShortTexts) {
  const std::string log =
      std::string("\x01\0\0\0\0\0\0\x3e", 8) + "2026-01-02T03:04:05.000000000Z com.docker.swarm.task.id=t line\n";
  const auto read = [](const std::string& text) {
    (void)parse_reboot_window(text);
    (void)parse_reboot_holders(text);
    (void)parse_initial_cluster(text);
    (void)from_text<BackupRequest>(text);
    (void)data_of(text);
    compose::Budget budget;
    Variables variables;
    (void)read_env_file(text, {{"B", "b"}}, budget);
    (void)compose::read_env_file(
        text, compose::EnvFormat::kCompose, [](const std::string&) { return nullptr; }, variables, budget);
    return (void)log_lines(text, "web", {}), "";
  };
  EXPECT_EQ(test::fuzz({"Sun 04:00/1h30m", R"([{"instance":"i-1","boot":"b"}])",
                        "i-1=https://10.0.0.1:2380,i-2=https://10.0.0.2:2380", to_text(BackupRequest{"r"}),
                        "data:;base64,aGk=", "data:,a%20b", "export A=\"x ${B:-${C}}\"\nD='y' # z\n", log},
                       read),
            "");
}

TEST(Fuzz, Ignition) {
  const std::string good = R"({"ignition":{"version":"3.3.0","config":{"replace":{}}},
    "storage":{"directories":[{"path":"/a","mode":493}],"files":[{"path":"/b","mode":384,"overwrite":true,
      "contents":{"source":"s3://bucket/key","verification":{"hash":"sha512-abcd"}}}]},
    "systemd":{"units":[{"name":"a.service","enabled":true,"contents":"x","dropins":[{"name":"b.conf","contents":"y"}]}]},
    "passwd":{"users":[{"name":"core","sshAuthorizedKeys":["ssh-ed25519 AAAA"]}]}})";
  const auto read = [](const std::string& text) { return (void)parse_ignition(text), (void)replacement_of(text), ""; };
  EXPECT_EQ(test::fuzz({good}, read), "");
}

TEST(Fuzz, Compose) {
  std::vector<std::string> good = {R"(
x-all: &all {image: "web:${TAG:-1}", env_file: [.env], depends_on: {db: {condition: service_started}}}
services:
  db: {image: db, ports: ["80:80", 81, {target: "82", published: 82}], volumes: [data:/a, {type: bind, source: /b, target: /b}]}
  web:
    <<: *all
    environment: [A=1]
    labels: {a: b}
    secrets: [word, {source: word, target: w}]
    configs: [page]
    networks: [back]
    deploy: {replicas: 2, labels: [terrace.alarm=a], resources: {limits: {cpus: 0.5}}, update_config: {monitor: 5s}}
configs: {page: {content: hello}}
secrets: {word: {external: true}}
networks: {back: {driver_opts: {a: b}}}
volumes: {data: {}}
)"};
  for (const std::string app : {"ci", "monitoring", "registry"})
    good.push_back(test::samples("platform/apps/" + app + "/compose.yaml").at(0));
  const Variables variables = {{"TERRACE_CLUSTER", "c"}, {"TERRACE_ACCOUNT", "1"}, {"TERRACE_REGION", "r"}};
  const auto reader_of = [](const std::string& text) -> FileReader {
    return [&text](const std::string& path) -> std::optional<std::string> {
      if (path.find("compose") == std::string::npos) return "A=1\n";
      return path == "compose.yaml" || path == "compose.override.yaml" ? std::optional(text) : std::nullopt;
    };
  };
  for (const std::string& text : good) {
    const Result<AppPackage, AppProblem> package = package_application("shop", reader_of(text), variables);
    ASSERT_TRUE(package.ok()) << package.error().summary;
  }
  const auto read = [&](const std::string& text) {
    (void)read_composition("shop", reader_of(text), variables);
    const Result<AppPackage, AppProblem> package = package_application("shop", reader_of(text), variables);
    if (!package.ok()) return package.error().detail.starts_with("[json.") ? package.error().detail : "";
    (void)render("shop", "v", package->composition, {{"web", 3}},
                 {{"word", "1"}, {"password", "1"}, {"http", "1"}, {"htpasswd", "1"}, {"registry", "1"}});
    return std::string();
  };
  EXPECT_EQ(test::fuzz(good, read), "");
}

TEST(Fuzz, EtcdCalls) {
  const std::string headers = std::string("\x83\x86\x04\x14") + "/etcdserverpb.KV/Put";
  const std::string grpc =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + std::string("\0\0\0\x04\0\0\0\0\0\0\0\x18\x01\x04\0\0\0\x01", 18) + headers;
  ASSERT_EQ(EtcdCalls().take(grpc), grpc);
  const auto read = [](const std::string& text) {
    EtcdCalls calls;
    (void)calls.take(text.substr(0, text.size() / 2));
    (void)calls.take(text.substr(text.size() / 2));
    return (void)calls.rejection(false), "";
  };
  EXPECT_EQ(test::fuzz({grpc, "POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{}"}, read), "");
}

}  // namespace
}  // namespace terrace::node
