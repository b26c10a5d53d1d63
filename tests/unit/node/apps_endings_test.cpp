// Tests which ended tasks stay ended, how long a deploy watches new ones, and which services get the defaults.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <re2/re2.h>

#include <deque>
#include <random>

#include "app/render/render.h"
#include "app/versions/defaults.h"
#include "app/versions/package.h"
#include "base/json_fields.h"
#include "compose/https_label.h"
#include "node/apps/deploy/step.h"
#include "node/apps/placement/ending_keeper.h"
#include "node/apps/registry/images.h"
#include "node/apps/tasks/endings.h"
#include "node/apps/tasks/start_watch.h"
#include "node/apps/tasks/task_causes.h"
#include "node/worker/event_log.h"

namespace terrace::node::endings_test {

using Json = nlohmann::json;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Service supervised(RestartCondition restart, uint64_t max_attempts = 0) {
  Service service{.id = "s", .full_name = "shop_seed", .app = "shop", .name = "seed", .replicas = 1};
  service.labels = {{kDeployLabel, "d"}, {kSupervisedLabel, kStatedRestart}};
  service.spec = {{"Labels", service.labels}, {"Mode", {{"Replicated", {{"Replicas", 1}}}}}};
  service.task.restart = restart;
  service.task.max_attempts = max_attempts;
  return service;
}

SwarmTask ended(TaskState state, Ender ender = Ender::kItself) {
  SwarmTask task{
      .id = "t", .service_id = "s", .node_id = "n", .slot = 1, .state = state, .desired = TaskState::kShutdown};
  task.ender = ender;
  return task;
}

// The newest task comes first.
Ending ending(const Service& service, const std::vector<SwarmTask>& tasks) {
  Slot slot{tasks.data(), {}, {}};
  for (const SwarmTask& task : tasks) slot.all.push_back(&task);
  return ending_of(service, slot);
}

TEST(AppsEndings, OnlyATaskThatHasEndedByItselfStaysEnded) {
  for (const RestartCondition restart : {RestartCondition::kOnFailure, RestartCondition::kNone}) {
    Service service = supervised(restart);
    EXPECT_EQ(ending(service, {ended(TaskState::kComplete)}), Ending::kDone);
    EXPECT_EQ(ending(service, {ended(TaskState::kComplete, Ender::kNotTold)}), Ending::kUndecided);
    for (const Ender ender : {Ender::kDocker, Ender::kUnsure})
      EXPECT_EQ(ending(service, {ended(TaskState::kComplete, ender)}), Ending::kStopped);
    service.labels[kSupervisedLabel] = kNeededServer;
    EXPECT_EQ(ending(service, {ended(TaskState::kComplete)}), Ending::kStopped);
    service.labels[kSupervisedLabel] = kStatedRestart;
    service.labels[compose::kHttpsLabel] = "shop.example.com:80";
    EXPECT_EQ(ending(service, {ended(TaskState::kComplete)}), Ending::kStopped);
  }
  const Service never = supervised(RestartCondition::kNone);
  EXPECT_EQ(ending(never, {ended(TaskState::kFailed)}), Ending::kFailed);
  EXPECT_EQ(ending(never, {ended(TaskState::kFailed, Ender::kUnsure)}), Ending::kStopped);
  EXPECT_EQ(ending(never, {ended(TaskState::kShutdown)}), Ending::kStopped);
  EXPECT_EQ(ending(never, {ended(TaskState::kRejected)}), Ending::kStopped);
}

TEST(AppsEndings, AServiceOfVersion030EndsAsBefore) {
  Service service = supervised(RestartCondition::kOnFailure);
  service.labels.erase(kSupervisedLabel);
  for (const Ender ender : {Ender::kNotTold, Ender::kUnsure})
    EXPECT_EQ(ending(service, {ended(TaskState::kComplete, ender)}), Ending::kDone);
}

TEST(AppsEndings, RetriesCountFailuresAndNoDrains) {
  const Service service = supervised(RestartCondition::kOnFailure, 2);
  const SwarmTask failed = ended(TaskState::kFailed), drained = ended(TaskState::kShutdown);
  EXPECT_EQ(ending(service, {drained, drained, drained}), Ending::kStopped);
  EXPECT_EQ(ending(service, {failed, drained, failed}), Ending::kStopped);
  EXPECT_EQ(ending(service, {failed, failed, drained, failed}), Ending::kFailed);
}

TEST(AppsEndings, ATaskWhoseContainerDockerHasRemovedStartsAgain) {
  DockerView docker{{}, {ended(TaskState::kFailed, Ender::kNotTold), ended(TaskState::kFailed, Ender::kNotTold)}};
  for (SwarmTask& task : docker.tasks) task.error = "No such container: shop_seed.1.t";
  explain_tasks(docker, {}, seconds(100));
  EXPECT_EQ(ending(supervised(RestartCondition::kNone), docker.tasks), Ending::kStopped);
  EXPECT_EQ(ending(supervised(RestartCondition::kOnFailure, 1), docker.tasks), Ending::kStopped);
}

TEST(AppsEndings, ADeployStartsWhatIsGivenUpAndADoneReplicaIsNotMissing) {
  const auto view_of = [](const DockerView& docker) { return applications_in(docker, seconds(100)).at("shop").at(0); };
  DockerView docker{{supervised(RestartCondition::kOnFailure, 1)},
                    {ended(TaskState::kFailed), ended(TaskState::kFailed)}};
  EXPECT_EQ(view_of(docker).phase, ServicePhase::kFailed);
  EXPECT_TRUE(view_of(docker).has_ended_tasks);
  docker.services[0].replicas = 2;
  docker.tasks = {ended(TaskState::kComplete),
                  {.service_id = "s", .slot = 2, .state = TaskState::kRunning, .desired = TaskState::kRunning}};
  EXPECT_EQ(view_of(docker).running, view_of(docker).desired);
}

TEST(AppsEndings, ADoneServiceLosesItsReplicasBeforeDockerWouldRunItAgain) {
  const SwarmTask task = ended(TaskState::kComplete);
  const std::vector<Slot> slots = slots_of({&task}, false);
  const Json marked = done_spec(supervised(RestartCondition::kOnFailure), slots, {"n"}).value();
  const Service done = parse_service_spec(marked);
  EXPECT_EQ(std::pair(done.replicas, label_text(done.labels, kDoneLabel)), std::pair(uint64_t{1}, std::string("1")));
  EXPECT_FALSE(done_spec(done, slots, {"n"}));
  EXPECT_EQ(parse_service_spec(done_spec(done, slots, {}).value()).replicas, 0U);
  EXPECT_EQ(parse_service_spec(done_spec(done, {}, {"n"}).value()).replicas, 0U);
  SwarmTask older = task;
  older.created -= seconds(60);
  older.updated = task.updated - seconds(1);
  EXPECT_FALSE(done_spec(done, slots_of({&task, &older}, false), {"n"}));
  older.updated = task.updated + std::chrono::microseconds(1);
  EXPECT_EQ(parse_service_spec(done_spec(done, slots_of({&task, &older}, false), {"n"}).value()).replicas, 0U);
}

// Keeps its last events, as Docker does.
struct EventBuffer {
  void log(const char* action, const std::string& container) {
    now += std::chrono::microseconds(1);
    const Json actor{{"ID", container}, {"Attributes", {{kTaskIdLabel, "task-" + container}}}};
    events.emplace_back(now, Json{{"Action", action}, {"Actor", actor}, {"timeNano", now.count()}}.dump());
    if (events.size() > 256) events.pop_front();
  }
  void poll(EventLog& log) {
    now += seconds(2);
    int64_t since = 0, until = 0;
    ASSERT_TRUE(RE2::FullMatch(log.next_path(now), R"(/events\?since=(\d+)&until=(\d+))", &since, &until));
    std::string lines;
    for (const auto& [time, line] : events) {
      if (time >= seconds(since) && time <= seconds(until)) lines += line + "\n";
    }
    log.add(lines, now);
  }

  Duration now = seconds(1'800'000'000);
  std::deque<std::pair<Duration, std::string>> events;
};

TEST(AppsEndings, OnlyEventsWithoutAGapShowThatATaskHasEndedByItself) {
  std::map<Ender, int> counts;
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    EventBuffer docker;
    EventLog log;
    bool has_gap = false;
    const auto pass_time = [&](unsigned polls) {
      for (; polls > 0; --polls) {
        const unsigned fault = random() % 30;
        has_gap = has_gap || fault < 3;
        if (fault == 0) docker.events.clear();  // Docker restarts
        if (fault == 1) log = EventLog();       // the agent does
        for (unsigned each = fault == 2 ? 300 : random() % 60; each > 0; --each) docker.log("exec_start", "other");
        docker.poll(log);
      }
    };
    docker.log("create", "c");
    const Duration started = docker.now;
    pass_time(random() % 5);
    const bool is_stopped = random() % 2 == 0;
    if (is_stopped) docker.log("kill", "c");
    pass_time(random() % 5);
    docker.log("die", "c");
    const Duration finished = docker.now;
    pass_time(2);
    const Ender ender = log.ender_of("c", started, finished);
    ++counts[ender];
    EXPECT_NE(ender, is_stopped ? Ender::kItself : Ender::kDocker) << seed;
    EXPECT_TRUE(has_gap || ender != Ender::kUnsure) << seed;
  }
  EXPECT_THAT(counts, testing::SizeIs(3));
}

TEST(AppsEndings, ATaskIsSignalledUntilItEnds) {
  EventBuffer docker;
  EventLog log;
  for (const char* container : {"slow", "quick"}) docker.log("kill", container);
  docker.log("start", "new");
  docker.log("die", "quick");
  docker.poll(log);
  EXPECT_THAT(log.signalled_tasks(), testing::ElementsAre("task-slow"));
}

TEST(AppsEndings, AGapLongBeforeItsEndDoesNotRepeatATasksWork) {
  EventBuffer docker;
  EventLog log;
  const Duration started = docker.now - seconds(3600);
  docker.log("exec_start", "other");
  for (int each = 0; each < 31; ++each) docker.poll(log);
  docker.log("die", "c");
  const Duration finished = docker.now;
  docker.poll(log);
  EXPECT_EQ(log.ender_of("c", started, finished), Ender::kItself);
}

TEST(AppsEndings, AServerThatIsDoneIsWarnedOfAndDoesNotCountAsRunning) {
  const auto view_of = [](const DockerView& docker) { return applications_in(docker, seconds(9000)).at("shop").at(0); };
  DockerView seed{{supervised(RestartCondition::kOnFailure)}, {ended(TaskState::kComplete)}};
  seed.services[0].task.has_restart_policy = true;
  AppReport app;
  app.services = {view_of(seed)};
  EXPECT_EQ(std::tuple(app.running(), app.desired(), app.done()), std::tuple(0U, 0U, 1U));
  EXPECT_FALSE(app.has_warnings());
  DockerView reported_again = seed;
  reported_again.services[0].labels[kDoneLabel] = "1";
  reported_again.tasks[0].status_time = seconds(3600);
  EXPECT_THAT(view_of(reported_again).warnings, IsEmpty());
  std::vector<DockerView> servers(4, seed);
  servers[0].tasks[0].open_ports = {5432};
  servers[1].tasks[0].status_time = seconds(3600);
  servers[2].services[0].task.has_health_check = true;
  servers[3].services[0].labels[kExposeLabel] = "5432";
  for (DockerView& docker : servers) {
    EXPECT_EQ(view_of(docker).commands[warning_code::kServerDone], "terrace apps restart shop seed");
    const Json marked = done_spec(docker.services[0], slots_of({docker.tasks.data()}, false), {}).value();
    docker.services[0].labels = parse_service_spec(marked).labels;
    docker.tasks.clear();
    EXPECT_TRUE(view_of(docker).warnings.contains(warning_code::kServerDone));
  }
}

TEST(AppsEndings, AWorkerReportsWhoHasEndedATask) {
  WorkerReport report;
  report.enders = {{"a", Ender::kItself}, {"b", Ender::kDocker}, {"c", Ender::kUnsure}};
  report.open_ports = {{"d", {80}}};
  report.ready = report.one_address = {"d"};
  EXPECT_EQ(parse_worker_report(to_text(report)), report);
}

TEST(AppsStarts, OnlyATaskThatWasNeverHealthyNamesStartPeriod) {
  Json container = checked_json(R"({"State": {"StartedAt": "2027-01-01T00:00:00Z", "Health": {"FailingStreak": 3,
      "Log": [{"ExitCode": 1}, {"ExitCode": 1}, {"ExitCode": 1}]}}})");
  EXPECT_THAT(exit_cause(container), HasSubstr("start_period"));
  Json& log = container["State"]["Health"]["Log"];
  log.insert(log.begin(), Json{{"ExitCode", 0}});
  EXPECT_THAT(exit_cause(container), testing::Not(HasSubstr("start_period")));
}

TEST(AppsStarts, ANewTaskIsWatchedUntilItShowsThatItHasStarted) {
  Service service = supervised(RestartCondition::kAny);
  service.labels[kExposeLabel] = "8000";
  SwarmTask task{.slot = 1, .state = TaskState::kRunning, .desired = TaskState::kRunning, .created = seconds(100)};
  task.status_time = seconds(100);
  task.open_ports = {9000};
  EXPECT_EQ(watched_until(service, slots_of({&task}, false)), seconds(120));
  task.open_ports.insert(8000);
  EXPECT_EQ(watched_until(service, slots_of({&task}, false)), seconds(100));
  SwarmTask crashed = ended(TaskState::kFailed);
  crashed.error = "out of memory";  // its node's report has replaced Docker's words
  crashed.exit_code = 137;
  crashed.created = seconds(60);
  crashed.status_time = seconds(90);
  EXPECT_GT(watched_until(service, slots_of({&task, &crashed}, false)), seconds(130));
  service.update.monitor = seconds(1);
  EXPECT_LE(watched_until(service, slots_of({&task, &crashed}, false)), seconds(100));
}

TEST(AppsStarts, ACrashFailsOnlyTheDeployThatHasChangedTheService) {
  for (const bool is_changed : {false, true}) {
    AppView view;
    view.desired.emplace().request = "r";
    view.record = AppRecord{"r", AppPhase::kDeploying, {"v2", {}}, "d", {"web"}, {}, 100, {"v1", {}}, "", ""};
    if (is_changed) view.record->changed = {"web"};
    view.now = 110;
    ServiceView& web = view.services.emplace_back();
    web.name = "web";
    web.deploy = "d";
    web.phase = ServicePhase::kRunning;
    web.watched_until = seconds(120);
    EXPECT_EQ(next_step(view).move, is_changed ? AppMove::kNothing : AppMove::kPrune);
    web.phase = ServicePhase::kStarting;
    web.has_crashed = true;
    web.why = "exit code 1";
    EXPECT_EQ(next_step(view).next.phase == AppPhase::kRollingBack, is_changed);
  }
}

// A version that an older leader has deployed.
ReadVersion version_with(const std::string& services) {
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional("services: " + services) : std::nullopt;
  };
  ReadVersion version{{}, package_application("shop", read, {}).value().composition};
  version.version.images.emplace();
  version.version.architectures.emplace();
  return version;
}

ReadVersion deployed_over(const ReadVersion& before, const std::string& services) {
  ReadVersion next = version_with(services);
  std::map<std::string, const ReadVersion*> running;
  for (const auto& [name, service] : read_services(before.composition)) running[name] = &before;
  keep_running_digests(next.version, next.composition, running);
  choose_defaults(next.version, next.composition, running);
  return next;
}

TEST(AppsDefaults, ReachAServiceOnlyWhenItChangesAnyway) {
  ReadVersion old = version_with("{db: {image: 'db:1'}, web: {image: 'web:1'}}");
  old.version.images = PinnedImages{{"db", "db:1@sha256:1"}};
  const ReadVersion scaled =
      deployed_over(old, "{db: {image: 'db:1'}, web: {image: 'web:1', scale: 2}, seed: {image: 'db:1'}}");
  EXPECT_THAT(scaled.version.defaults, ElementsAre("seed"));
  EXPECT_EQ(scaled.version.images, (PinnedImages{{"db", "db:1@sha256:1"}, {"seed", "db:1@sha256:1"}}));
  const ReadVersion edited = deployed_over(scaled, "{db: {image: 'db:2'}, web: {image: 'web:1'}, seed: {image: a}}");
  EXPECT_THAT(edited.version.defaults, ElementsAre("db", "seed"));
  EXPECT_THAT(edited.version.ending, ElementsAre("seed")) << "db keeps restarting";
  EXPECT_THAT(edited.version.images.value(), IsEmpty());
  const ReadVersion stated = deployed_over(edited, "{db: {image: 'db:2', restart: always}}");
  EXPECT_THAT(deployed_over(stated, "{db: {image: 'db:2'}}").version.ending, ElementsAre("db"));
}

TEST(AppsRollout, HasTheSameIdWithAnotherLogin) {
  const auto id_with = [](const std::string& login) {
    const ServiceAdditions added = {{"web", {"", {}, {{kLoginLabel, login}}}}};
    return render("shop", "v", version_with("{web: {image: a}}").composition, {}, {}, added).value().deploy;
  };
  EXPECT_EQ(id_with("first"), id_with("second"));
}

TEST(AppsDefaults, KeepWhatTheFileStates) {
  ReadVersion next = deployed_over({}, R"({
      seed: {image: a, volumes: ["/etc/localtime:/etc/localtime:ro"]},
      own: {image: a, restart: always, sysctls: {net.ipv4.tcp_keepalive_time: 10}},
      host: {image: a, network_mode: host},
      web: {image: a, restart: "on-failure:2", deploy: {labels: {terrace.https: "shop.example.com:80"}}}})");
  apply_defaults("shop", next.version, next.composition);
  const AppServices typed = read_services(next.composition);
  EXPECT_EQ(typed.at("seed").restart, RestartCondition::kOnFailure);
  EXPECT_THAT(typed.at("seed").mounts, IsEmpty());
  EXPECT_EQ(typed.at("own").restart, RestartCondition::kAny);
  EXPECT_EQ(typed.at("web").restart, RestartCondition::kAny);
  EXPECT_EQ(typed.at("web").max_attempts, 0U);
  const Json& services = next.composition.document["services"];
  EXPECT_EQ(services["seed"]["sysctls"]["net.ipv4.tcp_keepalive_time"], "300");
  EXPECT_EQ(services["own"]["sysctls"]["net.ipv4.tcp_keepalive_time"], "10");
  EXPECT_FALSE(services["host"].contains("sysctls"));
}

}  // namespace terrace::node::endings_test
