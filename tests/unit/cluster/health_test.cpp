#include "cluster/health/health.h"

#include <functional>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "cluster/console.h"
#include "node/etcd/snapshots.h"

namespace terrace::cluster {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Part = Unreadable::Part;

constexpr int64_t kNow_s = 1'800'000'000;

std::string time_ago(int64_t seconds) {
  return rfc3339(std::chrono::seconds(kNow_s - seconds));
}

// Three members, two workers and one application, a day old.
HealthFacts healthy_facts() {
  HealthFacts facts;
  facts.now_s = facts.etcd_stored_s = facts.swarm_stored_s = kNow_s;
  facts.etcd.emplace();
  facts.etcd->time = time_ago(10);
  facts.etcd->cluster_id = facts.etcd->leader = 1;
  for (const auto& [role, size] : {std::pair("etcd", 3), std::pair("worker", 2)}) {
    Group& group = facts.groups.emplace_back();
    group.name = group.role = role;
    group.desired = size;
    group.image_id = "ami-1";
    for (int i = 1; i <= size; ++i) {
      Node& node = group.nodes.emplace_back();
      node.id = fmt::format("i-{}{}", role[0], i);
      node.role = role;
      node.state = "running";
      node.lifecycle = "InService";
      node.healthy = true;
      node.launched_s = kNow_s - 86400;
      facts.machines.push_back({node.id, "10.0.0.1", {{"containers", "active"}}});
      if (group.role == "etcd")
        facts.etcd->members.push_back({{static_cast<uint64_t>(i), node.id, "10.0.0.1", false, true}, {}});
    }
  }
  facts.images["ami-1"] = {"ami-1", "Flatcar", time_ago(86400)};
  facts.snapshots = {node::snapshot_key(std::chrono::seconds(kNow_s - 600))};
  facts.is_ca_published = facts.wants_containers = true;
  AppReport app;
  app.name = "shop";
  app.state = AppState::kRunning;
  app.services.emplace_back().desired = 2;
  app.services[0].running = 2;
  facts.swarm = AppsReport{time_ago(10), {app}, {}};
  facts.stacks.emplace_back().name = "vpc";
  return facts;
}

TEST(Health, GivesOneAdviceForBothNodesOfAHandover) {
  HealthFacts facts = healthy_facts();
  for (const char* id : {"i-w1", "i-w2"}) facts.swarm->problems.push_back({"It is down.", SwarmProblem::kNodeDown, id});
  KeptDisk& disk = facts.disks.emplace().disks.emplace_back();
  disk.place = Place("i-w1");
  disk.state = DiskState::kMoving;
  disk.move.successor = "i-w2";
  const auto has_code = [](const char* code) { return ::testing::Field(&Problem::code, code); };
  EXPECT_THAT(judge_health(facts).problems, ElementsAre(has_code("disk_moving")));
  disk.place = Place("i-gone");
  EXPECT_THAT(judge_health(facts).problems, Contains(has_code("node_not_in_swarm")));
}

struct Fault {
  const char* code;
  int exit_code;
  std::function<void(HealthFacts&)> cause;
};

void set_marker(HealthFacts& facts, Marker::Kind kind, const char* seed, uint64_t cluster_id) {
  facts.marker.emplace();
  facts.marker->kind = kind;
  facts.marker->seed = seed;
  facts.marker->cluster_id = cluster_id;
}

// Adds an application that has had a state for some seconds, and returns its public service.
ServiceView& add_app(HealthFacts& facts, AppState state, int64_t seconds) {
  facts.swarm->domain = "example.com";
  AppReport& app = facts.swarm->applications.emplace_back();
  app.state = state;
  app.since = kNow_s - seconds;
  ServiceView& service = app.services.emplace_back();
  service.desired = service.running = 1;
  service.hosts = {"example.com"};
  return service;
}

std::vector<Fault> health_faults() {
  using F = HealthFacts;
  using Kind = Marker::Kind;
  const auto app = [](F& f) -> AppReport& { return f.swarm->applications[0]; };
  return {
      {"etcd_old_report", 2, [](F& f) { f.etcd->time = time_ago(101); }},
      {"etcd_old_report", 2, [](F& f) { f.etcd->time = "yesterday"; }},
      {"etcd_old_report", 2, [](F& f) { f.etcd->time = time_ago(-600), f.etcd_stored_s = kNow_s - 101; }},
      {"etcd_no_quorum", 2,
       [](F& f) { f.etcd->members[0].member.healthy = f.etcd->members[1].member.healthy = false; }},
      {"etcd_no_quorum", 2, [](F& f) { f.etcd->leader = 0; }},
      {"etcd_no_quorum", 2, [](F& f) { f.groups[0].nodes[0].state = f.groups[0].nodes[1].state = "stopped"; }},
      {"etcd_member_unhealthy", 2, [](F& f) { f.etcd->members[2].member.healthy = false; }},
      {"etcd_member_unhealthy", 2, [](F& f) { f.etcd->members[2].member.learner = true; }},
      {"etcd_alarm", 2, [](F& f) { f.etcd->alarms = {"NOSPACE"}; }},
      {"etcd_restoring", 2, [](F& f) { set_marker(f, Kind::kRestore, "", 0); }},
      {"etcd_other_cluster", 2, [](F& f) { set_marker(f, Kind::kFormed, "i-e1", 2); }},
      {"group_capacity", 2, [](F& f) { f.groups[1].desired = 3; }},
      {"group_capacity", 2, [](F& f) { f.groups[1].nodes[0].healthy = false; }},
      {"group_capacity", 2, [](F& f) { f.groups[1].nodes[0].lifecycle = "Pending"; }},
      {"node_unregistered", 2, [](F& f) { f.machines[4].id = "i-other"; }},
      {"node_not_in_swarm", 2, [](F& f) { f.machines[3].metadata["containers"] = "joining"; }},
      {"node_not_in_swarm", 2,
       [](F& f) {
         f.swarm->problems.push_back({"It is down.", SwarmProblem::kNodeDown, "i-w1"});
       }},
      {"node_not_in_swarm", 2,
       [](F& f) {
         f.swarm->problems.push_back({"It is down.", SwarmProblem::kNodeDown, "i-e1"});
       }},
      {"node_restarted", 2, [](F& f) { f.machines[3].restarted = true; }},
      {"node_clock", 2, [](F& f) { f.machines[3].clock_ahead_s = -600; }},
      {"node_disk_full", 2,
       [](F& f) {
         f.machines[3].condition.problems = {{"disk_full", "/var/lib/docker is full"}};
       }},
      {"node_etcd_image", 2,
       [](F& f) {
         f.member_conditions["i-e1"].problems = {{"etcd_image", "No such tag."}};
       }},
      {"node_problem", 2,
       [](F& f) {
         f.machines[4].condition.problems = {{"of_a_later_agent", "Unknown."}};
       }},
      {"node_reboot_pending", 0,
       [](F& f) {
         f.machines[2].condition.problems = {{"reboot_pending", "daemon.json"}};
       }},
      {"node_disk_filling", 0, [](F& f) { f.machines[2].condition.disk_percent = 90; }},
      {"alarms_missing", 2, [](F& f) { f.alarm_emails = {"ops@example.com"}; }},
      {"autorepair_paused", 0, [](F& f) { f.repairs = RepairRecord(), f.repairs->pauses["i-w1"] = {}; }},
      {"swarm_old_report", 2, [](F& f) { f.swarm->time = time_ago(101); }},
      {"app_degraded", 2, [=](F& f) { app(f).services[0].running = 1; }},
      {"app_volume_empty", 2, [=](F& f) { app(f).services[0].volume_loss = "It was on i-1."; }},
      {"app_run_failed", 2,
       [=](F& f) {
         app(f).services[0].schedule = "@daily";
         app(f).runs.emplace().push_back({"shop", "1", app(f).services[0].name, RunKind::kSchedule});
         app(f).runs->back().state = RunState::kLost;
       }},
      {"app_blocked", 2,
       [](F& f) {
         f.swarm->requests = {{.app = "shop", .id = "1", .type = PendingRequest::kRun},
                              {.app = "shop", .id = "2", .awaited = {"1"}, .waits_since = kNow_s - 300}};
       }},
      {"app_failed", 2, [=](F& f) { app(f).state = AppState::kFailed; }},
      {"app_deploying", 0, [](F& f) { add_app(f, AppState::kDeploying, 900); }},
      {"app_deploying", 0, [](F& f) { add_app(f, AppState::kDeploying, 3600).watch = std::chrono::hours(1); }},
      {"app_stuck", 2, [](F& f) { add_app(f, AppState::kDeploying, 901); }},
      {"app_stuck", 2, [](F& f) { add_app(f, AppState::kRemoving, 901); }},
      {"app_degraded", 2, [](F& f) { add_app(f, AppState::kDeploying, 60).running = 0; }},
      {"app_scaled_to_zero", 0, [](F& f) { add_app(f, AppState::kRunning, 0).desired = 0; }},
      {"app_crash_loop", 2, [=](F& f) { app(f).services[0].warnings["crash_loop"] = "a"; }},
      {"app_of_a_newer_agent", 2, [=](F& f) { app(f).services[0].warnings["of_a_newer_agent"] = "a"; }},
      {"app_secret_rejected", 0, [=](F& f) { app(f).rejected_secrets = {"key"}; }},
      {"swarm_problem", 2, [](F& f) { f.swarm->problems.push_back({"The database of shop is down."}); }},
      {"swarm_problem", 2,
       [](F& f) {
         f.swarm->problems.push_back({"A file is damaged.", SwarmProblem::kUnreadable});
       }},
      {"ca_missing", 2, [](F& f) { f.is_ca_published = false; }},
      {"snapshot_old", 2, [](F& f) { f.snapshots.clear(); }},
      {"snapshot_old", 2, [](F& f) { f.snapshots = {node::snapshot_key(std::chrono::seconds(kNow_s - 3 * 3600))}; }},
      {"image_withdrawn", 2, [](F& f) { f.groups[1].image_id = "ami-2"; }},
      {"image_old", 2, [](F& f) { f.images["ami-1"].created = time_ago(200 * 86400); }},
      {"certificate", 2, [](F& f) { f.certificates.emplace_back().state = CertificateState::kExpiring; }},
      {"stack_drifted", 2, [](F& f) { f.stacks.emplace_back().drifted = {"aws_vpc.this is gone"}; }},
      {"stack_interrupted", 2, [](F& f) { f.stacks.emplace_back().condition = Condition::kInterrupted; }},
      {"unreadable", 1, [](F& f) { f.stacks.emplace_back().condition = Condition::kUnreadable; }},
      {"stack_changed", 0, [](F& f) { f.stacks.emplace_back().condition = Condition::kChanged; }},
      {"swarm_message", 0,
       [](F& f) {
         f.swarm->problems.push_back({"The workers grow from 1 to 2.", SwarmProblem::kNotice});
       }},
  };
}

std::vector<std::string> codes_of(const Verdict& verdict) {
  std::vector<std::string> codes;
  for (const Problem& each : verdict.problems) codes.push_back(each.code);
  return codes;
}

TEST(Health, AClusterWithoutFaultsIsHealthy) {
  const Verdict verdict = judge_health(healthy_facts());
  EXPECT_THAT(codes_of(verdict), ElementsAre());
  EXPECT_EQ(verdict.observed,
            "etcd has 3 of 3 members healthy (reported 10 seconds ago). 5 of 5 nodes ready. "
            "1 of 1 application ready.");
}

TEST(Health, AnApplicationThatARestoreHasStoppedIsNotReady) {
  HealthFacts facts = healthy_facts();
  ServiceView& service = facts.swarm->applications[0].services[0];
  service.running = service.desired = 0;
  service.warnings[warning_code::kStopped] = "It is stopped for a restore.";
  EXPECT_THAT(judge_health(facts).observed, testing::HasSubstr("0 of 1 application"));
}

TEST(Health, AnApplicationInACrashLoopIsNotReady) {
  HealthFacts facts = healthy_facts();
  facts.swarm->applications[0].services[0].warnings[warning_code::kCrashLoop] = "It keeps crashing.";
  EXPECT_THAT(judge_health(facts).observed, testing::HasSubstr("0 of 1 application"));
}

TEST(Health, ThePresentCauseComesBeforeThatOfAnEarlierDeploy) {
  using enum AppState;
  for (const AppState state : {kDeploying, kFailed, kRolledBack, kDegraded}) {
    HealthFacts facts = healthy_facts();
    ServiceView& service = add_app(facts, state, 7200);
    service.running = 0;
    service.why = "its node is down";
    facts.swarm->applications.back().failed = "v2";
    facts.swarm->applications.back().why = "a migration failed";
    EXPECT_THAT(judge_health(facts).problems.at(0).cause, testing::ContainsRegex("node is down.*migration failed"))
        << to_string(state);
  }
}

TEST(Health, EachFaultIsTheFirstProblem) {
  for (const Fault& fault : health_faults()) {
    HealthFacts facts = healthy_facts();
    fault.cause(facts);
    const Verdict verdict = judge_health(facts);
    ASSERT_FALSE(verdict.problems.empty()) << fault.code;
    EXPECT_EQ(verdict.problems[0].code, fault.code);
    EXPECT_EQ(verdict.exit_code(), fault.exit_code) << fault.code;
  }
}

TEST(Health, AFailedApplicationIsCriticalOnlyWithoutTasks) {
  HealthFacts facts = healthy_facts();
  ServiceView& service = add_app(facts, AppState::kFailed, 0);
  EXPECT_EQ(judge_health(facts).state(), HealthState::kDegraded);
  service.running = 0;
  EXPECT_EQ(judge_health(facts).state(), HealthState::kCritical);
}

TEST(Health, APublicServiceWithoutATaskIsCriticalWhateverElseRuns) {
  using enum AppState;
  for (const AppState state : {kRunning, kDeploying, kFailed, kRolledBack, kDegraded, kUnknown}) {
    HealthFacts facts = healthy_facts();
    add_app(facts, state, 60).running = 0;
    ServiceView& database = facts.swarm->applications.back().services.emplace_back();
    database.desired = database.running = 1;
    EXPECT_EQ(judge_health(facts).state(), HealthState::kCritical) << to_string(state);
  }
}

TEST(Health, NoCombinationOfFaultsIsHealthy) {
  const std::vector<Fault> faults = health_faults();
  for (uint64_t seed = 0; seed < 2000; ++seed) {
    SeededRandom random(seed);
    HealthFacts facts = healthy_facts();
    bool is_faulty = false;
    for (uint64_t count = 2 + random.next_u64() % 4; count > 0; --count) {
      const Fault& fault = faults[random.next_u64() % faults.size()];
      fault.cause(facts);
      is_faulty = is_faulty || fault.exit_code != 0;
    }
    if (random.next_u64() % 8 == 0) facts.etcd.reset();
    if (random.next_u64() % 8 == 0) facts.swarm.reset();
    if (random.next_u64() % 8 == 0) facts.groups[0].nodes.clear();
    if (random.next_u64() % 8 == 0) facts.unreadable.push_back({static_cast<Part>(random.next_u64() % 8), "Denied."});
    const Verdict verdict = judge_health(facts);
    ASSERT_TRUE(!is_faulty || verdict.exit_code() != 0) << "seed " << seed;
    ASSERT_TRUE(std::is_sorted(verdict.problems.begin(), verdict.problems.end(),
                               [](const Problem& a, const Problem& b) { return a.level < b.level; }));
    for (const Problem& each : verdict.problems)
      ASSERT_TRUE(!each.cause.empty() && each.command.starts_with("terrace ")) << each.code << ", seed " << seed;
  }
}

TEST(Health, AnUnreadablePartIsUnknown) {
  for (int part = 0; part <= static_cast<int>(Part::kRepairs); ++part) {
    HealthFacts facts = healthy_facts();
    facts.unreadable.push_back({static_cast<Part>(part), "Denied."});
    EXPECT_EQ(judge_health(facts).exit_code(), 1) << part;
  }
}

TEST(Health, AMissingReportIsCriticalAndSilentNodesAreNamed) {
  HealthFacts facts = healthy_facts();
  facts.swarm.reset();
  EXPECT_THAT(codes_of(judge_health(facts)), ElementsAre("swarm_no_report"));
  facts.etcd.reset();
  facts.machines.clear();
  facts.groups[0].nodes.back().launched_s = kNow_s - 20;
  const Verdict verdict = judge_health(facts);
  ASSERT_THAT(codes_of(verdict), ElementsAre("etcd_no_report", "node_unregistered", "node_unregistered"));
  EXPECT_THAT(verdict.problems[0].cause, HasSubstr("started 20 seconds ago"));
  EXPECT_THAT(verdict.problems[2].cause, HasSubstr("i-w1, i-w2"));
}

TEST(Health, ARestoreIsAdvisedOnlyWhenTheMembersAreGone) {
  HealthFacts facts = healthy_facts();
  facts.etcd->time = time_ago(600);
  EXPECT_EQ(judge_health(facts).problems[0].command, "terrace nodes -console i-e1");
  EXPECT_EQ(node_stages(facts).at("i-w1"), NodeStage::kUnreported);
  facts.groups[0].nodes[0].id = "i-new1";
  facts.groups[0].nodes[1].id = "i-new2";
  EXPECT_EQ(judge_health(facts).problems[0].command, "terrace etcd restore");
  set_marker(facts, Marker::Kind::kFormed, "i-new1", 2);
  EXPECT_EQ(judge_health(facts).problems[0].code, "etcd_old_report") << "it was restored a moment ago";
  facts.etcd.reset();
  set_marker(facts, Marker::Kind::kFormed, "i-e1", 1);
  EXPECT_EQ(judge_health(facts).problems[0].code, "etcd_no_report") << "i-e3 has the data";
  facts.machines.clear();
  EXPECT_EQ(judge_health(facts).problems[0].code, "etcd_data_lost");
}

TEST(Health, SaysWhyEtcdDoesNotRestoreItself) {
  HealthFacts facts = healthy_facts();
  set_marker(facts, Marker::Kind::kFormed, "i-e1", facts.etcd->cluster_id);
  facts.groups[0].nodes.push_back(facts.groups[0].nodes[0]);
  facts.groups[0].nodes.back().id = "i-new";
  facts.recovery->terminated = {"i-e1", "i-e2", "i-e3"};  // their group still lists them
  facts.recovery->restores = {{1, kNow_s - 3600, "i-e1", "a snapshot"}};
  const auto said = [&](RestoreHold hold, std::set<std::string> names) {
    facts.recovery->wait = {1, hold, std::move(names)};
    const Problem worst = judge_health(facts).problems[0];
    return fmt::format("{}: {} {}", worst.code, worst.cause, worst.command);
  };
  using ::testing::MatchesRegex;
  EXPECT_THAT(said(RestoreHold::kNone, {}), MatchesRegex("etcd_restoring: .*by itself.*"));
  EXPECT_THAT(said(RestoreHold::kNotTerminated, {"i-x"}), MatchesRegex("etcd_data_lost: .*i-x.*terrace etcd restore"));
  EXPECT_THAT(said(RestoreHold::kPaused, {"i-e1"}), HasSubstr("terrace autorepair resume i-e1"));
  EXPECT_THAT(said(RestoreHold::kUnreadable, {"etcd/repairs.json"}), HasSubstr("cannot read etcd/repairs.json"));
  EXPECT_THAT(said(RestoreHold::kTooSoon, {}), HasSubstr("not before " + time_ago(int64_t{-5} * 3600)));
  EXPECT_THAT(said(RestoreHold::kNoSnapshot, {}), HasSubstr("no snapshot"));
  facts.recovery->terminated.clear();
  facts.etcd->time = time_ago(600);
  EXPECT_THAT(said(RestoreHold::kNotTerminated, {"i-e1"}), MatchesRegex("etcd_old_report: .*terminated: i-e1.*"));
}

TEST(Health, ALeaderWhoseClockIsBehindHasNotLostItsQuorum) {
  HealthFacts facts = healthy_facts();
  facts.etcd->time = facts.swarm->time = time_ago(610);
  facts.machines[0].clock_ahead_s = -600;
  EXPECT_THAT(codes_of(judge_health(facts)), ElementsAre("node_clock"));
  facts.etcd_stored_s = kNow_s - 101;
  EXPECT_THAT(codes_of(judge_health(facts)), Contains("etcd_old_report"));
}

TEST(Health, FailedLaunchesCountUntilOneSucceeds) {
  HealthFacts facts = healthy_facts();
  facts.groups[1].desired = 3;
  facts.activities["worker"] = {{kNow_s - 5, "Launching a new EC2 instance", "Failed", "No capacity."},
                                {kNow_s - 6, "Terminating EC2 instance: i-1", "Successful", ""},
                                {kNow_s - 7, "Launching a new EC2 instance", "Failed", "No capacity."},
                                {kNow_s - 8, "Launching a new EC2 instance: i-w2", "Successful", ""},
                                {kNow_s - 9, "Launching a new EC2 instance", "Failed", "Authentication Failure."}};
  EXPECT_EQ(judge_health(facts).problems[0].cause, "A launch failed 5 seconds ago: No capacity.");
}

TEST(Health, EachReasonNotToReplaceANodeIsExplained) {
  HealthFacts facts = healthy_facts();
  facts.machines.pop_back();
  facts.repairs = RepairRecord();
  facts.repairs->leader = "i-e1";
  facts.repairs->volumes["i-w2"] = {"shop_db"};
  std::set<std::string> causes;
  for (int hold = 1; hold <= static_cast<int>(RepairHold::kOther); ++hold) {
    facts.repairs->failed = {{"i-w2", "worker", static_cast<RepairHold>(hold)}};
    const Verdict verdict = judge_health(facts);
    ASSERT_THAT(codes_of(verdict), ElementsAre("node_unregistered", "node_not_replaced"));
    EXPECT_TRUE(causes.insert(verdict.problems[1].cause).second) << hold;
  }
  facts.repairs->failed[0].hold = RepairHold::kVolumes;
  EXPECT_THAT(judge_health(facts).problems[1].cause, HasSubstr("i-w2 has shop_db"));
  EXPECT_EQ(judge_health(facts).problems[1].command, "terrace autorepair replace i-w2");
  facts.repairs->leader = "i-e2";
  EXPECT_THAT(judge_health(facts).problems[1].cause, HasSubstr("outdated agent")) << "i-e2 no longer leads";
}

TEST(Health, AReplacementIsShownForADayOrUntilItWorks) {
  using State = NodeReplacement::State;
  HealthFacts facts = healthy_facts();
  facts.repairs = RepairRecord();
  facts.repairs->replacements = {{"i-old", "worker", "It was silent", kNow_s - 600, State::kDone, "i-w1"}};
  EXPECT_EQ(judge_health(facts).problems.at(0).cause, "i-old was marked unhealthy 10 minutes ago. It was silent.");
  EXPECT_EQ(judge_health(facts).exit_code(), 0);
  facts.repairs->replacements[0].time_s -= 86400;
  EXPECT_THAT(codes_of(judge_health(facts)), ElementsAre());
  facts.repairs->replacements[0].state = State::kFailed;
  EXPECT_THAT(codes_of(judge_health(facts)), ElementsAre("autorepair_stopped"));
}

TEST(Health, TheVerdictOnAThousandBrokenNodesIsShort) {
  HealthFacts facts = healthy_facts();
  facts.repairs = RepairRecord();
  facts.repairs->leader = "i-e1";
  Group& workers = facts.groups[1];
  workers.desired = 1000;
  for (int i = 2; i < 1000; ++i) {
    Node node = workers.nodes[0];
    node.id = fmt::format("i-{:017x}", i);
    node.healthy = i % 4 != 0;
    facts.swarm->problems.push_back(
        {fmt::format("The node i-gone{} is down.", i), SwarmProblem::kNodeDown, fmt::format("i-gone{}", i)});
    facts.repairs->failed.push_back({node.id, "worker", RepairHold::kOutage});
    if (i % 2 == 1) {
      facts.machines.push_back({node.id, "10.0.0.1", {{"containers", "joining"}}, {}, true, 600});
      facts.machines.back().condition.problems = {{"disk_full", node.id}, {node.id, "Forged."}};
    }
    workers.nodes.push_back(std::move(node));
  }
  const Verdict verdict = judge_health(facts);
  EXPECT_LE(verdict.problems.size(), 15U);
  for (const Problem& each : verdict.problems) EXPECT_LE(each.cause.size(), 400U) << each.code;
  EXPECT_EQ(std::ranges::find(verdict.problems, "node_disk_full", &Problem::code)->nodes.size(), 499U);
}

TEST(Console, ControlCharactersAreRemoved) {
  EXPECT_EQ(plain_console_text("\x1b[0;32m  OK  \x1b[0m up\r\r\n\x1b]0;title\x07\x1b(Ba\x08\tb\r\xff\x1b"),
            "  OK   up\na\tb\n\xef\xbf\xbd");
  SeededRandom random(1);
  for (int round = 0; round < 500; ++round) {
    std::string bytes;
    for (int i = 0; i < 40; ++i) bytes += "\x1b[]m;\xc2\x9b\x07\r\n\\a\x7f"[random.next_u64() % 14];
    const std::string text = plain_console_text(bytes);
    ASSERT_EQ(text.find_first_of(std::string("\x1b\x07\r\x7f\x9b", 6)), std::string::npos) << round;
  }
}

}  // namespace
}  // namespace terrace::cluster
