// Tests what follows when a public service does not listen on the port of its label.
#include "node/apps/tasks/closed_ports.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/apps/deploy/step.h"

namespace terrace::node::closed_ports_test {

using testing::HasSubstr;
using testing::Not;

// As Linux prints a socket on a little-endian machine. 0A is LISTEN, and 1F90 is 8080.
std::string socket_line(const std::string& address, const std::string& port = "1F90", const std::string& state = "0A") {
  return "   0: " + address + ":" + port + " " + std::string(address.size(), '0') + ":0000 " + state +
         " 00000000:00000000 00:00000000 00000000     0        0 31337 1 0000000000000000 100 0 0 10 0\n";
}

std::string cause_with(const std::string& sockets) {
  const std::string always = "  sl  local_address rem_address   st\n" + socket_line("0B00007F", "A1B3");
  return closed_port_cause(parse_listeners(always + sockets), "10.0.1.5", 8080);
}

TEST(ClosedPorts, APortIsOpenOnAllAddressesOrOnThatOfTheProxiesNetwork) {
  for (const char* address :
       {"00000000", "0501000A", "00000000000000000000000000000000", "0000000000000000FFFF00000501000A"})
    EXPECT_EQ(cause_with(socket_line("0100007F") + socket_line(address)), "") << address;
}

TEST(ClosedPorts, TheCauseNamesWhereTheProgramListens) {
  EXPECT_THAT(cause_with(socket_line("00000000", "0050")), HasSubstr("only on 0.0.0.0:80"));
  EXPECT_THAT(cause_with(socket_line("0100007F")), HasSubstr("only on 127.0.0.1:8080"));
  EXPECT_THAT(cause_with(socket_line("0502000A")), HasSubstr("only on 10.0.2.5:8080"));
  EXPECT_THAT(cause_with(socket_line("00000000000000000000000001000000")), HasSubstr("only on [::1]:8080"));
  const std::string connected = cause_with(socket_line("0501000A", "1F90", "01"));
  EXPECT_THAT(connected, HasSubstr(":8080"));
  EXPECT_THAT(connected, Not(HasSubstr("only")));
}

TEST(ClosedPorts, AServiceHasOneOnlyIfEachRunningTaskReportsIt) {
  DockerView docker;
  Service& web = docker.services.emplace_back();
  web.id = "s";
  web.app = "shop";
  web.name = "web";
  for (const char* id : {"a", "b"})
    docker.tasks.push_back({.id = id, .service_id = "s", .state = TaskState::kRunning, .desired = TaskState::kRunning});
  WorkerReport report;
  report.closed_ports["a"] = "why";
  const WorkerReports reports = {{"i-a", parse_worker_report(to_text(report))}, {"i-b", {}}};
  EXPECT_EQ(closed_ports_in(docker, reports), ClosedPorts());
  docker.tasks[1].state = TaskState::kStarting;
  EXPECT_EQ(closed_ports_in(docker, reports), (ClosedPorts{{"shop", {{"web", "why"}}}}));
  docker.tasks[0].state = TaskState::kStarting;
  EXPECT_EQ(closed_ports_in(docker, reports), ClosedPorts());
}

// Version 2, whose task has started at second 100, and does not listen.
class DeployWithAClosedPort : public testing::Test {
 protected:
  DeployWithAClosedPort() {
    record_.request = view_.desired.emplace().request = "r";
    record_.target.version = "2";
    record_.good.version = "1";
    record_.services = {"web"};
    web_.name = "web";
    web_.deploy = record_.deploy = "d";
    web_.running = 1;
    web_.phase = ServicePhase::kRunning;
    web_.started = std::chrono::seconds(100);
    web_.has_health_check = true;
    view_.closed_ports = {{"web", "why"}};
  }

  AppPhase phase_at(int64_t now) {
    view_.record = record_;
    view_.services = {web_};
    view_.now = now;
    if (const AppStep step = next_step(view_); step.move != AppMove::kNothing) record_ = step.next;
    return record_.phase;
  }

  AppRecord record_;
  ServiceView web_;
  AppView view_;
};

TEST_F(DeployWithAClosedPort, RollsBackAfterAMinute) {
  EXPECT_EQ(phase_at(159), AppPhase::kDeploying);
  EXPECT_EQ(phase_at(160), AppPhase::kRollingBack);
  EXPECT_EQ(record_.why, "web: why");
  record_.deploy = "d";
  EXPECT_EQ(phase_at(220), AppPhase::kRolledBack) << "the good version may have the same fault";
}

TEST_F(DeployWithAClosedPort, OnlyWaitsWithoutAHealthCheck) {
  web_.has_health_check = false;
  EXPECT_EQ(phase_at(159), AppPhase::kDeploying);
  EXPECT_EQ(phase_at(160), AppPhase::kRunning);
}

TEST_F(DeployWithAClosedPort, AFirstVersionStaysFailedUntilItListens) {
  record_.good = {};
  EXPECT_EQ(phase_at(160), AppPhase::kFailed);
  EXPECT_EQ(phase_at(900), AppPhase::kFailed);
  view_.closed_ports.clear();
  EXPECT_EQ(phase_at(901), AppPhase::kRunning);
}

}  // namespace terrace::node::closed_ports_test
