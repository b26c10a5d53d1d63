// Tests reading logs through a manager. The error and the lines' format are those of Docker 28.5.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/log_selection.h"
#include "base/loop.h"
#include "docker/docker_view.h"
#include "node/apps/data/run_result.h"
#include "node/apps/tasks/swarm_logs.h"
#include "support/scripted_network.h"

namespace terrace::node {
namespace {

class SwarmLogs : public testing::Test, public Processes {
 public:
  Task<Result<ExitStatus, std::string>> execute(Command command,
                                                std::function<void(std::string_view)> output) override {
    arguments_ = std::move(command.arguments);
    output(followed_);
    co_return ExitStatus();
  }

 protected:
  static std::string line(size_t number) {
    return fmt::format("2026-12-31T17:49:4{0}.000000000Z com.docker.swarm.task.id=t {0}\n", number);
  }
  static std::string frame(char stream, const std::string& text) {
    return stream + std::string(6, '\0') + static_cast<char>(text.size()) + text;
  }

  // Docker's API returns line 2, and calls the node "n1" unavailable. Returns the lines' texts.
  std::string read(const LogQuery& query, const std::set<std::string>& ready_nodes) {
    test::ScriptedNetwork network;
    network.otherwise([](const HttpRequest& request) {
      request.on_body(frame(1, line(2)) + frame(3, "for the following reasons: node n1 is not available\n"));
      return HttpResult(HttpResponse{200, {}, {}});
    });
    DockerEngine docker(network, *this, "docker.sock");
    SystemClock clock;
    const LogResponse response = Loop(clock, nullptr).run(read_swarm_logs(docker, query, ready_nodes));
    EXPECT_THAT(response.error, testing::HasSubstr("node n1"));
    std::string texts;
    for (const LogLine& each : response.lines) texts += each.text;
    return texts;
  }

  std::string followed_;
  std::vector<std::string> arguments_;
};

TEST_F(SwarmLogs, AddsEachWholeLineOnceWhereverTheFollowingEnds) {
  const std::string all = line(1) + line(2) + line(3) + "context canceled by signal\n";
  const std::vector<std::string> expected = {"2", "12", "12", "123"};
  for (size_t size = 0; size <= all.size(); ++size) {
    followed_ = all.substr(0, size);
    EXPECT_EQ(read({.service = "s", .max_bytes = 1000}, {"n1"}), expected.at(size / line(1).size())) << size;
  }
}

TEST(LogTail, CountsEachPartOfALongLine) {
  const std::vector<LogLine> lines = {{"", "web.1", std::string(100'000, 'x')}, {"", "web.1", "end"}};
  EXPECT_TRUE(fills_tail(lines, 8));
  EXPECT_FALSE(fills_tail(lines, 9));
}

TEST_F(SwarmLogs, FollowsWithinTheQuerysLimits) {
  for (size_t number = 1; number <= 9; ++number) followed_ += line(number);
  EXPECT_EQ(read({"s", "t", 7, "5.0", 4 * line(1).size()}, {"n1"}), "1234");
  EXPECT_THAT(arguments_, testing::IsSupersetOf({"--tail=7", "--since=5.0", "t"}));
}

TEST_F(SwarmLogs, DoesNotWaitForANodeThatIsDown) {
  const auto nodes = nlohmann::json::parse(R"([{"ID": "n1", "Status": {"State": "down"}},
                                               {"ID": "n", "Status": {"State": "ready"}}])");
  EXPECT_EQ(read({.service = "s", .max_bytes = 1000}, ready_node_ids(parse_nodes(nodes))), "2");
  EXPECT_THAT(arguments_, testing::IsEmpty());
}

TEST_F(SwarmLogs, MissesNothingOfANodeThatHasLeft) {
  const std::vector<SwarmNode> nodes = {{.id = "n1"}};
  const std::string start = "incomplete log stream. some logs could not be retrieved for the following reasons: ";
  EXPECT_TRUE(blames_only_former_nodes(start + "node n2 is not available, node n3 is not available", nodes));
  for (const char* reasons : {"node n1 is not available", "node n2 is not available, node n1 is not available",
                              "node n2 is not available, task t has not been scheduled"})
    EXPECT_FALSE(blames_only_former_nodes(start + reasons, nodes)) << reasons;
  EXPECT_FALSE(blames_only_former_nodes(start + "node n2 is not available", {})) << "the nodes are not known";
}

class RunResults : public SwarmLogs {
 protected:
  // Docker has the run's log after `delay`.
  Result<StepResult> fetch(DataStep::Kind kind, RunState state, Duration delay) {
    VirtualClock clock;
    VirtualWaiter waiter(clock);
    Loop loop(clock, &waiter);
    test::ScriptedNetwork network;
    network.otherwise([&](const HttpRequest& request) {
      if (request.url.find("/logs") != std::string::npos) ++log_requests_;
      const std::string result = "2026-12-31T17:49:40Z a=b result snapshot=0123abcd kib=1 since=0 pause=0\n";
      request.on_body(clock.monotonic() < delay ? frame(3, "node n1 is not available\n") : frame(1, result));
      return HttpResult(HttpResponse{200, {}, {}});
    });
    DockerEngine docker(network, *this, "docker.sock");
    DataStep step{};
    step.kind = kind;
    records::Run run;
    run.state = state;
    return loop.run(fetch_run_result(loop, docker, step, run, [] { return std::set<std::string>(); }));
  }

  int log_requests_ = 0;
};

TEST_F(RunResults, ALogMayComeAMinuteLate) {
  for (int seconds = 0; seconds <= 90; ++seconds) {
    const Result<StepResult> result = fetch(DataStep::kSave, RunState::kSucceeded, std::chrono::seconds(seconds));
    ASSERT_EQ(result.ok(), seconds <= 60) << seconds;
    EXPECT_THAT(result.ok() ? result->snapshot : result.error().message,
                testing::HasSubstr(result.ok() ? "0123abcd" : "node n1"));
  }
}

TEST_F(RunResults, OnlyAResultIsWaitedFor) {
  EXPECT_TRUE(fetch(DataStep::kPull, RunState::kSucceeded, std::chrono::hours(1)).ok());
  EXPECT_EQ(log_requests_, 0);
  EXPECT_FALSE(fetch(DataStep::kSave, RunState::kFailed, std::chrono::hours(1)).ok());
  EXPECT_EQ(log_requests_, 1);
}

}  // namespace
}  // namespace terrace::node
