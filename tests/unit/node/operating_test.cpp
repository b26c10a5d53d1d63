// Tests what the nodes measure and log for an operator, and what the swarm leader knows of the proxies.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <re2/re2.h>

#include "docker/labels.h"
#include "node/apps/deploy/step.h"
#include "node/apps/tasks/load.h"
#include "node/apps/tasks/logs.h"
#include "node/apps/tasks/proxies.h"
#include "node/apps/tasks/unstopped_tasks.h"
#include "node/proxy/haproxy_config.h"
#include "node/proxy/request_log.h"
#include "unit/node/docker_lists.h"

namespace terrace::node::operating_test {

using Json = nlohmann::json;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;

Json worker(const std::string& instance, const std::string& state = "ready") {
  return {{"ID", instance},
          {"Spec", {{"Availability", "active"}, {"Labels", {{"instance", instance}, {"role", "worker"}}}}},
          {"Status", {{"State", state}}}};
}

TEST(Proxies, OnlyThoseThatTakeRequestsCanLag) {
  WorkerReports reports;
  reports["current"].routes = "new";
  reports["lagging"].routes = reports["down"].routes = "old";
  reports["starting"].routes = "";
  reports["silent"];
  const Json nodes = {worker("current"), worker("lagging"), worker("down", "down"), worker("starting"),
                      worker("silent")};
  const ProxyStates states = proxy_states(parse_nodes(nodes), reports, "new");
  EXPECT_THAT(states.lagging, ElementsAre("lagging"));
}

TEST(Proxies, AnOldTaskGetsRequestsUntilItsNodeBeginsItsStop) {
  using Instances = std::set<std::string>;
  SwarmTask old{.id = "old", .node_id = "i-1", .state = TaskState::kRunning, .desired = TaskState::kShutdown};
  old.spec.labels = {{kStackLabel, "shop"}};
  old.addresses = {{"shop_https", "10.0.0.2"}};
  const auto unstopped = [](const SwarmTask& task, const char* state, const char* signalled = "other",
                            const std::optional<Instances>& registered = Instances(), Duration now = seconds(5)) {
    const WorkerReport sent{.exits = {}, .unserved = {}, .signalled = {signalled}};
    const DockerView docker{{}, {task}, parse_nodes(Json::array({worker("i-1", state)}))};
    return apps_with_unstopped_tasks(docker, {{"i-1", parse_worker_report(to_text(sent))}}, registered, now);
  };
  EXPECT_THAT(unstopped(old, "ready"), ElementsAre(Pair("shop", "")));
  EXPECT_THAT(unstopped(old, "ready", "old"), IsEmpty());
  EXPECT_THAT(unstopped(old, "down"), IsEmpty());
  EXPECT_THAT(unstopped(old, "down", "other", Instances{"i-1"}, seconds(90)),
              ElementsAre(Pair("shop", HasSubstr("on i-1"))));
  EXPECT_THAT(unstopped(old, "down", "other", std::nullopt), ElementsAre(Pair("shop", "")));
  DockerView rejoined{{}, {old}, parse_nodes(Json::array({worker("i-1", "down"), worker("i-1")}))};
  rejoined.nodes[1].id = "new";
  EXPECT_THAT(apps_with_unstopped_tasks(rejoined, {}, Instances{"i-1"}, seconds(90)), IsEmpty());
  SwarmTask wanted = old, ended = old, inner = old;
  wanted.desired = TaskState::kRunning;
  ended.state = TaskState::kShutdown;
  inner.addresses = {{"shop_default", "10.0.1.2"}};
  for (const SwarmTask& task : {wanted, ended, inner}) EXPECT_THAT(unstopped(task, "ready"), IsEmpty());
}

TEST(Proxies, ADeployWaitsAMinuteForThemAndTenForAnOldTask) {
  AppView view;
  view.desired.emplace().request = "r";
  view.record.emplace().request = "r";
  view.record->deploy = "d";
  view.record->services = {"web"};
  ServiceView& web = view.services.emplace_back();
  web.name = "web";
  web.deploy = "d";
  web.hosts = {"shop"};
  web.running = 1;
  web.phase = ServicePhase::kRunning;
  web.started = seconds(100);
  const auto ends = [&](const ProxyStates& states, int64_t now) {
    view.awaits_proxies = states.may_miss(view.services);
    view.now = now;
    return next_step(view).next.phase == AppPhase::kRunning;
  };
  EXPECT_TRUE(ends({{}, {"blog"}}, 110));
  for (const ProxyStates& states : {ProxyStates{{"i-1"}, {}}, ProxyStates{{}, {"shop"}}}) {
    EXPECT_FALSE(ends(states, 159));
    EXPECT_TRUE(ends(states, 160));
  }
  view.has_unstopped_tasks = true;
  EXPECT_FALSE(ends({}, 599));
  EXPECT_TRUE(ends({}, 600));
}

TEST(Maintenance, NoByteOfAPageHasAMeaningInTheConfiguration) {
  Routes routes{{"shop.example.com", {"shop", {{"web", 80}}}}};
  std::string& page = routes.begin()->second.maintenance.emplace();
  for (char each = 1; each > 0 && each < 127; ++each) page += each;
  EXPECT_TRUE(parse_routes(routes_text(routes)).value() == routes);
  EXPECT_TRUE(
      RE2::PartialMatch(ProxyConfig{routes, true}.text(), R"(503 .* string (\w|\\x[0-9a-f]{2})+ hdr Retry-After)"));
  page.assign(kMaxMaintenancePageBytes + 1, 'x');
  EXPECT_EQ(parse_routes(routes_text(routes))->begin()->second.maintenance, "");
}

TEST(RequestLog, NamesTheReasonAndKeepsOtherApplicationsOut) {
  const auto line = [](const std::string& text, const std::string& service = "") {
    const LogLine parsed = request_line({"t", "", "request " + text}, "shop", service, "i-1").value_or(LogLine());
    return parsed.task + "|" + parsed.text;
  };
  EXPECT_EQ(line(R"(shop host.a.com:api web.3 10.0.0.5 200 12 -- GET "/api/b")"),
            "web@10.0.0.5|200 12 ms GET a.com/api/b");
  EXPECT_THAT(line(R"(shop host.a.com web.3 10.0.0.5 504 75001 sH GET "/")"), HasSubstr("in time"));
  EXPECT_THAT(line(R"(shop host.a.com <NOSRV> - 503 0 SC GET "/")", "web"), HasSubstr("no healthy task"));
  EXPECT_THAT(line(R"(shop host.a.com held 127.0.0.1 503 0 SC GET "/")", "web"), HasSubstr("no healthy task"));
  EXPECT_THAT(line(R"(shop host.a.com <NOSRV> - 503 0 PR GET "/")"), HasSubstr("too many requests"));
  EXPECT_THAT(line(R"(shop host.a.com web.3 10.0.0.5 -1 9 CH GET "/cut)"),
              HasSubstr("--- 9 ms GET a.com/cut (the client"));
  EXPECT_EQ(line(R"(shop host.a.com web.3 10.0.0.5 200 12 -- GET "/")", "api"), "|");
  EXPECT_EQ(line(R"(blog host.b.com web.3 10.0.0.5 200 12 -- GET "/ request shop host.a.com")"), "|");
  EXPECT_EQ(line(R"(- successor next 127.0.0.1 200 12 -- GET "/")"), "|");
}

TEST(Logs, ASearchKeepsTheLastMatchesOfEachTask) {
  std::vector<LogLine> lines;
  for (int i = 10; i < 30; ++i)
    lines.push_back({rfc3339(seconds(i)), i % 2 == 0 ? "web.1" : "web.2", std::to_string(i)});
  select_lines({"shop", "", 2, rfc3339(seconds(12)), "", rfc3339(seconds(25)), "^1|4"}, &lines);
  std::string texts;
  for (const LogLine& each : lines) texts += each.text + " ";
  EXPECT_EQ(texts, "17 18 19 24 ");
}

TEST(Load, IsMeasuredAsDockerStatsDoes) {
  const auto sample = [](const char* cache, uint64_t cpu, int second) {
    return sample_of({{"memory_stats", {{"usage", 900U}, {"stats", {{cache, 200U}}}}},
                      {"cpu_stats", {{"cpu_usage", {{"total_usage", cpu}}}}}},
                     seconds(second));
  };
  const TaskSample later = sample("inactive_file", 15'000'000'000, 20).value_or(TaskSample());
  EXPECT_TRUE(load_between(sample("total_inactive_file", 0, 10), later) == (TaskLoad{1500, 700}));
  EXPECT_TRUE(load_between(std::nullopt, later) == (TaskLoad{std::nullopt, 700}));
  EXPECT_FALSE(sample_of(Json::object(), seconds(1)).has_value());
  EXPECT_TRUE(memory_in("MemTotal:  4 kB\nMemFree:  1 kB\nMemAvailable:  3 kB\n") == (Space{1024, 4096}));
  EXPECT_TRUE(is_close(TaskLoad{0, 200U << 20U}, TaskLoad{30, 203U << 20U}));
  EXPECT_FALSE(is_close(TaskLoad{0, 200U << 20U}, TaskLoad{0, 210U << 20U}));
}

TEST(Load, OfANodeThatIsDownIsNotShown) {
  WorkerReport report;
  report.tasks["t"] = {5, 7};
  report.node = NodeLoad{{1, 2}, {{"system", {3, 4}}}};
  ASSERT_TRUE(parse_worker_report(to_text(report)) == report);
  DockerLists docker;
  docker.services.push_back({{"ID", "s"}, {"Spec", {{"Name", "shop_web"}}}});
  for (const char* state : {"failed", "running"})
    docker.tasks.push_back({{"ID", state == std::string("failed") ? "f" : "t"},
                            {"ServiceID", "s"},
                            {"Slot", 1U},
                            {"NodeID", "i-1"},
                            {"DesiredState", state == std::string("failed") ? "shutdown" : "running"},
                            {"Status", {{"State", state}}}});
  for (const bool is_up : {true, false}) {
    docker.nodes = Json::array({worker("i-1", is_up ? "ready" : "down")});
    const Usage usage = usage_of(docker.view(), {{"i-1", report}});
    ASSERT_EQ(usage.tasks.size(), 1U);
    EXPECT_EQ(usage.tasks[0].task, "web.1");
    EXPECT_EQ(usage.tasks[0].restarts, 1U);
    EXPECT_EQ(usage.tasks[0].load.has_value(), is_up);
    EXPECT_EQ(usage.nodes.at(0).load.has_value(), is_up);
  }
}

}  // namespace terrace::node::operating_test
