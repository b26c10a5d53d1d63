// Tests what a deploy waits for: a task that starts to listen, one that finishes its work, and the requests meanwhile.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "app/admission/admission.h"
#include "app/render/listing.h"
#include "app/stop_order.h"
#include "app/versions/package.h"
#include "app/versions/start_checks.h"
#include "base/json_fields.h"
#include "compose/https_label.h"
#include "node/apps/deploy/start_check_choice.h"
#include "node/apps/deploy/step.h"
#include "node/apps/tasks/public_services.h"
#include "node/apps/tasks/start_watch.h"
#include "node/apps/tasks/stopping.h"

namespace terrace::node::waits_test {

using Json = nlohmann::json;
using std::chrono::minutes;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr const char* kPublic = R"(deploy: {labels: {terrace.https: "a.example.com:80"}})";

ReadVersion version_with(const std::string& services) {
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional("services: " + services) : std::nullopt;
  };
  return {{}, package_application("shop", read, {}).value().composition};
}

// Does what the swarm leader does, for nodes that find `image` in each image.
ReadVersion deployed_over(const ReadVersion& before, const std::string& services, const ImageCheck& image = {},
                          bool has_probe = true) {
  ReadVersion next = version_with(services);
  std::map<std::string, const ReadVersion*> running;
  for (const auto& [name, service] : read_services(before.composition)) running[name] = &before;
  choose_defaults(next.version, next.composition, running);
  for (const std::string& name : choose_start_checks(next.version, next.composition, running, {}, has_probe))
    next.version.start_checks[name] = image;
  return next;
}

Json check_of(ReadVersion version, const char* name = "web") {
  apply_defaults("shop", version.version, version.composition);
  return object_at(version.composition.document["services"][name], "healthcheck");
}

TEST(AppsStartChecks, ReachOnlyAPublicServiceThatChangesOnceAllNodesHaveTheProbe) {
  const auto services = [](const char* image) {
    return fmt::format("{{db: {{image: {0}}}, web: {{image: {0}, {1}}}}}", image, kPublic);
  };
  ReadVersion old = version_with(services("a"));
  old.version.defaults = {"db", "web"};
  EXPECT_TRUE(check_of(deployed_over(old, services("a"))).empty());
  EXPECT_TRUE(check_of(deployed_over(old, services("b"), {}, false)).empty());
  const ReadVersion edited = deployed_over(old, services("b"));
  EXPECT_TRUE(check_of(edited, "db").empty());
  EXPECT_EQ(check_of(edited)["test"], Json({"CMD", kProbeProgram, "80"}));
  EXPECT_EQ(check_of(deployed_over(edited, services("b"), {}, false)), check_of(edited)) << "no task is replaced";
}

TEST(AppsSynCookies, AreOffForAPublicServiceThatChangesUnlessAPortIsPublished) {
  const auto cookies_of = [](const ReadVersion& before, const char* more) {
    ReadVersion next = deployed_over(before, fmt::format("{{web: {{image: a, {}{}}}}}", more, kPublic));
    apply_defaults("shop", next.version, next.composition);
    return text_at(object_at(next.composition.document["services"]["web"], "sysctls"), "net.ipv4.tcp_syncookies");
  };
  EXPECT_EQ(cookies_of({}, ""), "0");
  for (const char* check : {"test: [CMD, check]", "test: [CMD, check], start_interval: 1s", "disable: true"})
    EXPECT_EQ(cookies_of({}, fmt::format("healthcheck: {{{}}}, ", check).c_str()), "0") << check;
  EXPECT_EQ(cookies_of({}, "sysctls: {net.ipv4.tcp_syncookies: 1}, "), "1");
  EXPECT_EQ(cookies_of({}, R"(ports: ["8080:80"], )"), "");
  ReadVersion old = version_with(fmt::format("{{web: {{image: a, {}}}}}", kPublic));
  old.version.defaults = {"web"};
  EXPECT_EQ(cookies_of(old, ""), "") << "no task is replaced";
  EXPECT_EQ(cookies_of(old, "user: web, "), "0");
  old.version.without_syn_cookies = {"web"};
  EXPECT_EQ(cookies_of(old, ""), "0") << "no task is replaced";
}

TEST(AppsStartChecks, NeedTheProbeAndADockerWithStartIntervalOnEachNode) {
  std::vector<SwarmNode> nodes = {{.instance = "i-1", .role = "etcd", .engine_version = 28},
                                  {.instance = "i-2", .state = SwarmNode::State::kReady, .engine_version = 28}};
  WorkerReports reports;
  EXPECT_FALSE(can_check_starts(nodes, reports));
  reports["i-2"] = parse_worker_report("{}");
  EXPECT_FALSE(can_check_starts(nodes, reports));
  reports["i-2"].has_probe = true;
  reports["i-2"] = parse_worker_report(to_text(reports["i-2"]));
  EXPECT_TRUE(can_check_starts(nodes, reports));
  nodes[0].engine_version = 20;
  EXPECT_FALSE(can_check_starts(nodes, reports));
}

TEST(AppsStartChecks, HaveTheTimesOfTheFirstCheck) {
  for (const auto& [stated, times] : {std::pair{"", "1s 30s"},
                                      {"interval: 5m", "1s 5m"},
                                      {"start_period: 9s", "1s 30s"},
                                      {"start_period: 9m", "1s 9m"},
                                      {"start_period: 0s", "1s 0s"},
                                      {"start_interval: 7s", "7s "},
                                      {"interval: 1s", " "}}) {
    const Json check = check_of(
        deployed_over({}, fmt::format("{{web: {{image: a, healthcheck: {{test: a, {}}}, {}}}}}", stated, kPublic)));
    EXPECT_EQ(text_at(check, "start_interval") + " " + text_at(check, "start_period"), times) << stated;
  }
}

TEST(AppsStartChecks, OverrideNothingOfTheFileOrTheImage) {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    std::mt19937 dice(seed);
    std::string stated;
    for (const char* each : {"test: [CMD, a]", "interval: 9s", "start_period: 7m", "start_interval: 3s", "retries: 8"})
      stated += dice() % 3 == 0 ? std::string(each) + ", " : "";
    if (dice() % 8 == 0) stated = dice() % 2 == 0 ? "disable: true" : "test: [NONE]";
    const ImageCheck image =
        dice() % 2 == 0 ? ImageCheck() : ImageCheck{true, dice() % 3 * 40'000, dice() % 2 == 0, dice() % 2 == 0};
    const std::string services = fmt::format("{{web: {{image: a, healthcheck: {{{}}}, {}}}}}", stated, kPublic);
    SCOPED_TRACE(fmt::format("seed {}: {}", seed, services));
    const Json file = check_of(version_with(services)), check = check_of(deployed_over({}, services, image));
    const bool has_none = !image.exists && !file.contains("test") && !file.contains("disable");
    ASSERT_EQ(json_text(check).find(kProbeProgram) != std::string::npos, has_none);
    if (has_none) continue;
    Json added = check;
    for (const auto& [key, value] : file.items()) {
      EXPECT_EQ(added[key], value);
      added.erase(key);
    }
    if (!image.has_start_period) added.erase("start_period");
    if (!image.has_start_interval) added.erase("start_interval");
    EXPECT_TRUE(added.empty()) << added;
  }
}

TEST(AppsStartChecks, AConfinedServiceMayHaveTheProbeAndAPrivateHostButNoOtherFolder) {
  ReadVersion next = deployed_over({}, R"({web: {image: a, deploy: {labels: {terrace.https: "a.example.com:80",
      terrace.https.password: "secret://team", terrace.https.allow: 192.0.2.1}}}})");
  apply_defaults("shop", next.version, next.composition);
  const Listing listing{
      {"arn:role", "registry/harbor/shop", "/harbor/apps/shop", ""}, "eu-west-1", "169.254.170.2", "ID", "", {}};
  apply_listing("shop", listing, next.composition);
  const auto is_admitted = [&] {
    return admit_rendering("shop", listing, render("shop", "v", next.composition, {}, {{"team", "1"}}).value()).ok();
  };
  EXPECT_TRUE(is_admitted());
  next.composition.document["services"]["web"]["volumes"][0]["read_only"] = false;
  EXPECT_FALSE(is_admitted());
}

TEST(AppsStartChecks, TheWaitSaysWhatAStartNeeds) {
  SwarmTask task{.state = TaskState::kStarting, .desired = TaskState::kRunning, .first_check = minutes(5)};
  EXPECT_EQ(awaited_by_start({&task}, seconds(1)), "");
  EXPECT_THAT(awaited_by_start({&task}, seconds(9)), HasSubstr("first health check is due 5m00s after its start"));
  EXPECT_EQ(awaited_by_start({&task}, minutes(6)), "");
  task.spec.has_probe = true;
  task.closed_port = "nothing listens";
  EXPECT_EQ(awaited_by_start({&task}, minutes(6)), "nothing listens");
}

TEST(AppsStopOrder, WhatASiteOrAJobNeedsStopsLast) {
  for (const char* need :
       {"depends_on: [db]", "environment: {URL: 'postgres://u@db/shop'}", "environment: {DB_HOST: db}",
        "command: [run, --cache, 'db:6379']", "environment: {URL: 'redis://db'}"}) {
    for (const char* user : {kPublic, "stop_grace_period: 5m"}) {
      const ReadVersion version = version_with(fmt::format(
          R"({{db: {{image: a, stop_grace_period: 1m}}, user: {{image: a, {}, {}}},
              quick: {{image: a, depends_on: [worker]}},
              worker: {{image: a, stop_grace_period: 20m, environment: {{ROLE: worker}}}}}})",
          need, user));
      std::set<std::string> first = services_that_finish(version.composition);
      EXPECT_EQ(first.erase("user"), user == kPublic ? 0 : 1);
      EXPECT_THAT(first, ElementsAre("worker")) << need;
    }
  }
}

TEST(AppsStopOrder, WarnsWhereANodeHasLessTime) {
  const Composition project = version_with(
                                  "{a: {image: a, stop_grace_period: 2m}, b: {image: a, stop_grace_period: 1h}, c: "
                                  "{image: a, stop_grace_period: 2h}}")
                                  .composition;
  EXPECT_THAT(cut_grace_warnings(project, false), ElementsAre(HasSubstr("only for an hour")));
  EXPECT_THAT(cut_grace_warnings(project, true),
              ElementsAre(testing::AllOf(testing::StartsWith("b has"), HasSubstr("; c has"), HasSubstr("Spot"))));
}

TEST(AppsStopOrder, NamesTheEditForAProgramBehindItsOwnProxy) {
  const auto warnings = [](const char* image, const char* more) {
    return behind_proxy_warnings(
        version_with(
            fmt::format("{{app: {{image: a, {}}}, web: {{image: {}, depends_on: [app], {}}}}}", more, image, kPublic))
            .composition);
  };
  EXPECT_THAT(warnings("nginx", ""), ElementsAre(HasSubstr("app stops before its new task starts")));
  EXPECT_THAT(warnings("nginx", "deploy: {update_config: {order: start-first}}"), IsEmpty());
  EXPECT_THAT(warnings("django", ""), IsEmpty());
}

DockerView with_stopping_worker() {
  SwarmTask task{
      .service_id = "s", .node_id = "n", .slot = 1, .state = TaskState::kRunning, .desired = TaskState::kShutdown};
  task.spec.labels = {{kStackLabel, "shop"}};
  task.spec.stop_grace = minutes(20);
  task.spec.alias = "worker";
  return {{{.id = "s", .name = "worker"}}, {task}, {{.id = "n", .instance = "i-1", .state = SwarmNode::State::kReady}}};
}

TEST(AppsStopping, ATaskCountsUntilItsGracePeriodIsOver) {
  DockerView docker = with_stopping_worker();
  EXPECT_EQ(stopping_tasks(docker, minutes(20))["shop"].at(0).text(), "worker.1 on i-1 to stop, for up to 20m00s");
  EXPECT_THAT(stopping_tasks(docker, minutes(22)), IsEmpty());
  docker.tasks[0].desired = TaskState::kRunning;
  EXPECT_THAT(stopping_tasks(docker, minutes(1)), IsEmpty());
  docker.services.clear();
  EXPECT_EQ(stopping_tasks(docker, minutes(99))["shop"].at(0).name, "worker.1") << "Docker has yet to tell it";
  docker.nodes[0].state = SwarmNode::State::kDown;
  EXPECT_THAT(stopping_tasks(docker, minutes(1)), IsEmpty());
}

TEST(AppsStopping, ATaskThatDockerHasDeletedCountsWhileItsNodeReportsIt) {
  DockerView seen = with_stopping_worker();
  seen.tasks[0].id = "t";
  seen.tasks[0].desired = TaskState::kRunning;
  const auto refresh = [](const DockerView& before, const char* running, Duration now) {
    DockerView docker{before.services, {}, before.nodes};
    const WorkerReport sent{.exits = {}, .unserved = {}, .running = {running}};
    keep_deleted_tasks(docker, before.tasks, {{"i-1", parse_worker_report(to_text(sent))}}, now);
    return docker;
  };
  const DockerView first = refresh(seen, "t", minutes(60));
  EXPECT_EQ(stopping_tasks(refresh(first, "t", minutes(80)), minutes(80))["shop"].at(0).name, "worker.1");
  EXPECT_THAT(refresh(first, "other", minutes(61)).tasks, IsEmpty());
  EXPECT_THAT(refresh(first, "t", minutes(81)).tasks, IsEmpty()) << "the report is old";
}

TEST(AppsStopping, OnlyARemovalWaitsForTheDefaultTimeOfAPublicTask) {
  DockerView docker = with_stopping_worker();
  docker.tasks[0].spec.stop_grace = seconds(70);
  EXPECT_EQ(stopping_tasks(docker, seconds(1)).size(), 1);
  docker.services[0].update.order = UpdateOrder::kStartFirst;
  docker.tasks[0].addresses = {{"shop_https", "10.0.0.2"}};
  EXPECT_THAT(stopping_tasks(docker, seconds(1)), IsEmpty());
  docker.services.clear();
  EXPECT_EQ(stopping_tasks(docker, seconds(1)).size(), 1) << "it still has its network";
}

TEST(AppsStopping, ARolloutNeitherEndsNorTimesOutMeanwhile) {
  AppView view;
  view.desired.emplace().request = "r";
  view.record =
      AppRecord{.request = "r", .target = {"v2", {}}, .deploy = "d", .services = {"worker"}, .good = {"v1", {}}};
  view.services.emplace_back().name = "worker";
  view.services[0].deploy = "d";
  view.has_stopping_tasks = true;
  for (view.now = 0; view.now < 1200; view.now += 2) {
    if (const AppStep step = next_step(view); step.move != AppMove::kNothing) view.record = step.next;
    ASSERT_EQ(view.record->phase, AppPhase::kDeploying) << view.now;
  }
  view.services[0].phase = ServicePhase::kRunning;
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
  view.desired->is_removed = true;
  EXPECT_EQ(next_step(view).move, AppMove::kWriteRecord);
  view.has_stopping_tasks = false;
  view.has_networks_on_nodes = true;
  EXPECT_EQ(next_step(view).move, AppMove::kRemove);
  AppView emptied = view;
  emptied.services.clear();
  EXPECT_EQ(next_step(emptied).move, AppMove::kWriteRecord);
  emptied.has_networks_on_nodes = false;
  EXPECT_EQ(next_step(emptied).move, AppMove::kDeleteRecord);
  view.desired->is_removed = false;
  EXPECT_EQ(next_step(view).next.phase, AppPhase::kRunning);
}

TEST(AppsRollout, AnUpdateThatKeepsAllTasksNeedsNoWatch) {
  const auto phase_of = [](bool keeps_tasks, uint64_t replicas) {
    DockerView docker = with_stopping_worker();
    docker.services = {{.id = "s",
                        .app = "shop",
                        .labels = {{kDeployLabel, "d"}},
                        .replicas = replicas,
                        .keeps_tasks = keeps_tasks,
                        .updated = minutes(1)}};
    if (replicas > 0) docker.tasks[0].desired = TaskState::kRunning;
    return applications_in(docker, minutes(1) + seconds(2))["shop"].at(0).phase;
  };
  EXPECT_EQ(phase_of(true, 1), ServicePhase::kRunning);
  EXPECT_EQ(phase_of(false, 1), ServicePhase::kStarting);
  EXPECT_EQ(phase_of(true, 2), ServicePhase::kStarting);
  EXPECT_EQ(phase_of(true, 0), ServicePhase::kStarting) << "the proxies still send it requests";
}

TEST(AppsHolds, AreForTasksThatStopFirstInARollout) {
  std::vector<Service> services = {
      {.app = "shop", .labels = {{kDeployLabel, "d"}, {compose::kHttpsLabel, "a.example.com:80"}}, .replicas = 1}};
  EXPECT_THAT(held_routes(services, {"shop"}), ElementsAre("a.example.com"));
  EXPECT_THAT(held_routes(services, {"blog"}), IsEmpty());
  services[0].update.order = UpdateOrder::kStartFirst;
  EXPECT_THAT(held_routes(services, {"shop"}), IsEmpty());
  services[0].update.order = UpdateOrder::kStopFirst;
  services[0].replicas = 0;
  EXPECT_THAT(held_routes(services, {"shop"}), IsEmpty());
}

TEST(AppsHolds, ARouteStaysWithItsGuardUntilARenamedServiceIsCreated) {
  const std::string host = "a.example.com";
  const Labels labels = {{kDeployLabel, "d"}, {compose::kHttpsLabel, host + ":80"}};
  Routes announced = {{host, {.app = "shop", .ports = {{"old", 80}}, .guard = RouteGuard{"salt:hash"}}}};
  AppRecords records = {{"shop", {.phase = AppPhase::kDeploying, .hosts = {host}}}};
  const auto next_routes = [&](const std::vector<std::pair<std::string, Labels>>& names) {
    std::vector<Service> services;
    for (const auto& [name, own] : names) {
      Service& service = services.emplace_back(Service{.app = "shop", .labels = own});
      service.name = name;
    }
    Routes routes = routes_of(services);
    add_lost_routes(records, routes);
    keep_vacant_routes(vacant_routes(records, services), announced, services, routes);
    return routes;
  };
  EXPECT_FALSE(next_routes({}).at(host).has_service()) << "a new swarm gets the same version";
  records["shop"].target.version = "2";
  for (const AppPhase phase : {AppPhase::kDeploying, AppPhase::kRollingBack}) {
    records["shop"].phase = phase;
    EXPECT_THAT(vacant_routes(records, {}), ElementsAre(host));
    EXPECT_EQ(next_routes({}), announced);
    EXPECT_THAT(next_routes({{"new", labels}}).at(host).ports, ElementsAre(testing::Key("new")));
    EXPECT_FALSE(next_routes({{"old", {}}}).at(host).has_service()) << "the service is no longer public";
  }
  records["shop"].phase = AppPhase::kFailed;
  EXPECT_FALSE(next_routes({}).at(host).has_service());
}

TEST(AppsRoutes, AHostThatANewSwarmLacksHasARouteWithoutAService) {
  AppRecords records = {{"blog", {.hosts = {"b.example.com", "a.example.com/blog"}}},
                        {"gone", {.phase = AppPhase::kRemoving, .hosts = {"c.example.com"}}}};
  Routes routes = {{"a.example.com", {"shop", {{"web", 80}}}}};
  add_lost_routes(records, routes);
  routes = parse_routes(routes_text(routes)).value();
  EXPECT_THAT(routes, ElementsAre(testing::Key("a.example.com"), testing::Key("b.example.com")));
  EXPECT_THAT(proxy_networks(routes), ElementsAre("shop_https"));
}

}  // namespace terrace::node::waits_test
