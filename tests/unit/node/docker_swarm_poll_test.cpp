// Tests which requests a poll of the engine makes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/curl_network.h"
#include "node/swarm/docker_swarm.h"
#include "support/memory_file_system.h"
#include "support/scripted_network.h"

namespace terrace::node {
namespace {

class DockerSwarmPoll : public testing::Test {
 protected:
  DockerSwarmPoll() {
    network_.otherwise([this](const HttpRequest& request) { return respond(request); });
  }

  HttpResult respond(const HttpRequest& request) {
    if (is_down_) return Failure(NetworkError{"connection refused", true, false});
    if (request.url.ends_with("/_ping")) {
      Headers headers;
      if (has_header_) headers.emplace_back("Swarm", state_ + (state_ != "active" ? "" : "/" + role_));
      return HttpResponse{200, headers, ""};
    }
    if (!request.url.ends_with("/info")) return HttpResponse{has_leader_ ? 200 : 503, {}, ""};
    ++infos_;
    nlohmann::json swarm = {{"LocalNodeState", state_}, {"ControlAvailable", role_ == "manager"}};
    if (role_ == "manager" && has_leader_) swarm.update({{"Cluster", {{"ID", "s1"}}}, {"Nodes", 1}});
    request.on_body(nlohmann::json{{"Swarm", swarm}}.dump());
    return HttpResponse{200, {}, ""};
  }

  Result<Engine> poll(bool confirm = false) { return loop_.run(swarm_.poll(confirm)); }

  int infos_in_polls(int polls) {
    infos_ = 0;
    for (int i = 0; i < polls; ++i) EXPECT_TRUE(poll().ok());
    return infos_;
  }

  std::string state_ = "active";
  std::string role_ = "worker";
  bool has_leader_ = true;
  bool has_header_ = true;
  bool is_down_ = false;
  int infos_ = 0;
  SystemClock clock_;
  Loop loop_{clock_, nullptr};
  CurlNetwork readiness_{loop_, {}};
  SystemProcesses processes_{readiness_};
  test::ScriptedNetwork network_;
  test::MemoryFileSystem files_;
  DockerEngine docker_{network_, processes_, "/run/docker.sock"};
  DockerSwarm swarm_{docker_, readiness_, files_, "10.9.0.1", "10.200.0.0/16", "/record"};
};

TEST_F(DockerSwarmPoll, AWorkingEngineIsMostlyPinged) {
  EXPECT_EQ(infos_in_polls(33), 3);
  role_ = "manager";
  EXPECT_EQ(infos_in_polls(33), 3);
}

TEST_F(DockerSwarmPoll, EachChangeOfStateOrRoleShowsAtTheNextPoll) {
  const std::vector<std::pair<std::string, std::string>> all = {
      {"active", "worker"},   {"active", "manager"}, {"inactive", "worker"}, {"pending", "worker"},
      {"pending", "manager"}, {"error", "worker"},   {"locked", "manager"}};
  for (const auto& before : all) {
    for (const auto& after : all) {
      std::tie(state_, role_) = after;
      const Engine expected = *poll(true);
      std::tie(state_, role_) = before;
      ASSERT_TRUE(poll(true).ok());
      std::tie(state_, role_) = after;
      const Engine seen = *poll();
      EXPECT_EQ(std::tie(seen.state, seen.manager, seen.has_leader),
                std::tie(expected.state, expected.manager, expected.has_leader));
    }
  }
}

TEST_F(DockerSwarmPoll, ALostLeaderShowsAtTheNextPoll) {
  role_ = "manager";
  EXPECT_TRUE(poll()->has_leader);
  has_leader_ = false;
  EXPECT_FALSE(poll()->has_leader);
  EXPECT_EQ(infos_in_polls(3), 3);
  has_leader_ = true;
  EXPECT_TRUE(poll()->has_leader);
}

TEST_F(DockerSwarmPoll, NothingIsReusedAfterAnErrorOrAChangeOrToConfirm) {
  EXPECT_EQ(infos_in_polls(2), 1);
  is_down_ = true;
  EXPECT_FALSE(poll().ok());
  is_down_ = false;
  EXPECT_EQ(infos_in_polls(2), 1);
  EXPECT_TRUE(loop_.run(swarm_.init(true)).ok());
  EXPECT_EQ(infos_in_polls(2), 1);
  EXPECT_TRUE(poll(true).ok());
  EXPECT_EQ(infos_, 2);
}

TEST_F(DockerSwarmPoll, AnEngineBeforeVersion23IsAlwaysAsked) {
  has_header_ = false;
  EXPECT_EQ(infos_in_polls(5), 5);
}

}  // namespace
}  // namespace terrace::node
