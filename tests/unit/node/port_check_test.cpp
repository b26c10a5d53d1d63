// Tests what a worker reads from Docker and /proc to find closed ports, and who has ended a task.
#include "node/worker/port_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/curl_network.h"
#include "docker/labels.h"
#include "node/worker/exit_watch.h"
#include "support/memory_file_system.h"
#include "support/scripted_network.h"

namespace terrace::node::port_check_test {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Key;

// The task "t" of shop_web, whose process has the ID 7, and listens on the ports 80 and 81.
class PortCheckOfOneTask : public testing::Test {
 protected:
  PortCheckOfOneTask() {
    network_.otherwise([this](const HttpRequest& request) { return respond(request); });
    files_.put("/proc/7/net/tcp", "0: 00000000:0050 00000000:0000 0A 0\n1: 00000000:0051 00000000:0000 0A 0\n");
  }

  HttpResult respond(const HttpRequest& request) {
    if (request.url.ends_with("/_ping")) return HttpResponse{200, {}, ""};
    if (!request.url.ends_with("/containers/c/json")) {
      const nlohmann::json labels = {{kTaskIdLabel, "t"}, {kServiceNameLabel, "shop_web"}};
      request.on_body(nlohmann::json::array({{{"Id", "c"}, {"Labels", labels}}}).dump());
      return HttpResponse{200, {}, ""};
    }
    ++inspections_;
    if (!inspection_status_) return Failure(NetworkError{"timeout", true, false});
    if (*inspection_status_ == 200) request.on_body(R"({"State": {"Pid": 7}})");
    return HttpResponse{*inspection_status_, {}, ""};
  }

  Result<PortCheck::Causes> find_closed(const std::vector<int>& ports, int second) {
    Routes routes;
    for (const int port : ports) routes["host" + std::to_string(port)] = {"shop", {{"web", port}}};
    return loop_.run(check_.find_closed(routes, std::chrono::seconds(second)));
  }

  std::optional<int> inspection_status_ = 200;  // nullopt for no response
  int inspections_ = 0;
  SystemClock clock_;
  Loop loop_{clock_, nullptr};
  CurlNetwork readiness_{loop_, {}};
  SystemProcesses processes_{readiness_};
  test::ScriptedNetwork network_;
  test::MemoryFileSystem files_;
  DockerEngine docker_{network_, processes_, "/run/docker.sock"};
  PortCheck check_{docker_, files_};
};

TEST_F(PortCheckOfOneTask, TheOldestContainerGetsItsEnderAmongManyThatHaveExited) {
  network_.otherwise([](const HttpRequest& request) -> HttpResult {
    const auto has = [&](const char* text) { return request.url.find(text) != std::string::npos; };
    nlohmann::json body;
    body["State"]["FinishedAt"] = has("/containers/oldest/") ? "2027-01-01T00:00:50Z" : "2027-01-01T00:00:00Z";
    if (has("/containers/json")) body = nlohmann::json::array();
    for (int each = 300; each >= 0 && has("/containers/json"); --each) {
      const std::string id = each == 0 ? "oldest" : std::to_string(each);
      body.push_back({{"Id", id}, {"Labels", {{kTaskIdLabel, id}}}});
    }
    if (!has("/_ping")) request.on_body(body.dump());
    return HttpResponse{200, {}, ""};
  });
  VirtualClock clock;
  ExitWatch watch(docker_, clock, files_, "/");
  WorkerReport report;
  for (const int second : {0, 4}) {
    clock.advance(std::chrono::seconds(second));
    ASSERT_TRUE(loop_.run(watch.update(report)).ok());
    EXPECT_EQ(parse_worker_report(to_text(report)).enders.value().contains("oldest"), second > 0);
  }
  EXPECT_TRUE(report.exits.contains("oldest"));
}

TEST_F(PortCheckOfOneTask, AKillForMemoryIsNoEndOfTheWorkAndAnExitedTaskKeepsItsPorts) {
  network_.otherwise([](const HttpRequest& request) -> HttpResult {
    const auto has = [&](const char* text) { return request.url.find(text) != std::string::npos; };
    nlohmann::json body = {{"State", {{"OOMKilled", true}, {"ExitCode", has("/containers/script/") ? 0 : 137}}}};
    if (has("/containers/json")) body = nlohmann::json::array();
    for (const char* id : {"script", "program"}) {
      if (has("exited")) body.push_back({{"Id", id}, {"Labels", {{kTaskIdLabel, id}}}});
    }
    if (!has("/_ping")) request.on_body(body.dump());
    return HttpResponse{200, {}, ""};
  });
  ExitWatch watch(docker_, clock_, files_, "/");
  WorkerReport report;
  report.open_ports = {{"script", {80}}, {"removed", {80}}};
  ASSERT_TRUE(loop_.run(watch.update(report)).ok());
  ASSERT_TRUE(loop_.run(check_.update_starts(report, Duration{0})).ok());
  EXPECT_EQ(report.enders, (std::map<std::string, Ender>{{"program", Ender::kItself}, {"script", Ender::kDocker}}));
  EXPECT_THAT(report.open_ports, ElementsAre(Key("script")));
}

TEST_F(PortCheckOfOneTask, ReadsOpenPortsOnceInHalfAMinute) {
  EXPECT_THAT(*find_closed({80, 81}, 0), IsEmpty());
  files_.put("/proc/7/net/tcp", "");
  EXPECT_THAT(*find_closed({80, 81}, 29), IsEmpty());
  EXPECT_EQ(inspections_, 1);
  EXPECT_THAT(*find_closed({80, 81}, 30), ElementsAre(Key("t")));
}

TEST_F(PortCheckOfOneTask, ChecksANewPortAtOnce) {
  EXPECT_THAT(*find_closed({80}, 0), IsEmpty());
  EXPECT_THAT(*find_closed({80, 82}, 1), ElementsAre(Key("t")));
}

TEST_F(PortCheckOfOneTask, LeavesOutAContainerThatHasEnded) {
  inspection_status_ = 404;
  EXPECT_THAT(*find_closed({82}, 0), IsEmpty());
  inspection_status_ = 200;
  ASSERT_TRUE(files_.remove("/proc/7/net/tcp").ok());
  EXPECT_THAT(*find_closed({82}, 1), IsEmpty());
}

TEST_F(PortCheckOfOneTask, FailsIfItCannotTell) {
  inspection_status_.reset();
  EXPECT_FALSE(find_closed({82}, 0).ok());
  inspection_status_ = 500;
  EXPECT_FALSE(find_closed({82}, 1).ok());
}

}  // namespace terrace::node::port_check_test
