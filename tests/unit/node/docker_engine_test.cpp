// Tests the Docker client against a server on a temporary socket. The responses were recorded from Docker 20.10.24.
#include "node/swarm/docker_engine.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/curl_network.h"
#include "node/swarm/docker_swarm.h"
#include "node/swarm/task_database.h"

namespace terrace::node {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

class DockerEngineTest : public testing::Test {
 protected:
  DockerEngineTest() {
    loop_.set_waiter(&network_);
    EXPECT_NE(mkdtemp(folder_.data()), nullptr);
    socket_ = folder_ + "/docker.sock";
  }
  ~DockerEngineTest() override {
    if (server_.joinable()) server_.join();
    std::filesystem::remove_all(folder_);
  }

  // Responds to the next request other than /_ping, and records it.
  void respond(const std::string& status, const std::string& body) {
    const int listener = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::strcpy(address.sun_path, socket_.c_str());
    ASSERT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    ASSERT_EQ(::listen(listener, 1), 0);
    server_ = std::thread([this, listener, text = "HTTP/1.0 " + status + "\r\nServer: Docker\r\n\r\n" + body] {
      for (bool is_ping = true; is_ping;) {
        const int peer = ::accept(listener, nullptr, nullptr);
        char buffer[4096];
        request_.assign(buffer, static_cast<size_t>(std::max<ssize_t>(::read(peer, buffer, sizeof(buffer)), 0)));
        is_ping = request_.starts_with("GET /_ping ");
        const std::string reply = is_ping ? "HTTP/1.0 200 OK\r\nApi-Version: 1.41\r\n\r\nOK" : text;
        (void)!::write(peer, reply.data(), reply.size());
        ::close(peer);
      }
      ::close(listener);
    });
  }
  const std::string& request() {
    server_.join();
    return request_;
  }

  std::string folder_ = testing::TempDir() + "docker-XXXXXX";
  std::string socket_;
  SystemClock clock_;
  Loop loop_{clock_, nullptr};
  CurlNetwork network_{loop_, {}};
  SystemProcesses processes_{network_};
  std::thread server_;
  std::string request_;
};

TEST_F(DockerEngineTest, ParsesResponsesAndErrors) {
  DockerEngine engine(network_, processes_, socket_);
  respond("200 OK", R"([{"ID": "n1"}])");
  const DockerEngine::Response nodes = loop_.run(engine.get(docker_path("/nodes", {{"role", {"manager"}}})));
  ASSERT_TRUE(nodes.ok()) << nodes.error().message;
  EXPECT_EQ((*nodes)[0]["ID"], "n1");
  EXPECT_THAT(request(), StartsWith("GET /v1.41/nodes?filters=%7B%22role%22%3A%5B%22manager%22%5D%7D HTTP/1.1\r\n"));
  std::filesystem::remove(socket_);
  respond("503 Service Unavailable", R"({"message":"This node is not a swarm manager."})");
  const DockerEngine::Response rejected = loop_.run(engine.post("/services/create", {{"Name", "web"}}));
  ASSERT_FALSE(rejected.ok());
  EXPECT_EQ(rejected.error().kind, DockerError::kRejected);
  EXPECT_EQ(rejected.error().message, "This node is not a swarm manager.");
  EXPECT_THAT(request(), HasSubstr("\r\n\r\n{\"Name\":\"web\"}"));
}

TEST_F(DockerEngineTest, ReportsAMissingEngine) {
  DockerEngine engine(network_, processes_, socket_);
  const DockerEngine::Response response = loop_.run(engine.get("/info"));
  ASSERT_FALSE(response.ok());
  EXPECT_EQ(response.error().kind, DockerError::kNoResponse);
  EXPECT_THAT(response.error().message, HasSubstr(socket_));
}

TEST_F(DockerEngineTest, LogsEndAtTheirLimit) {
  DockerEngine engine(network_, processes_, socket_);
  respond("200 OK", std::string(3000, 'x'));
  const Result<std::string, DockerError> logs = loop_.run(engine.read("/services/web/logs", 1000));
  ASSERT_TRUE(logs.ok());
  EXPECT_EQ(logs->size(), 1000U);
}

// Ends every command with the given status, without running it.
struct ScriptedProcesses final : Processes {
  Task<Result<ExitStatus, std::string>> execute(Command command,
                                                std::function<void(std::string_view)> output) override {
    last = std::move(command);
    output("some output");
    co_return status;
  }
  ExitStatus status;
  Command last;
};

TEST_F(DockerEngineTest, DistinguishesATimeoutFromAFailedCommand) {
  ScriptedProcesses processes;
  DockerEngine engine(network_, processes, socket_);
  const auto run = [&] { return loop_.run(engine.run({"stack", "rm", "shop"}, std::chrono::seconds(7))); };
  EXPECT_EQ(*run(), "some output");
  EXPECT_THAT(processes.last.arguments, ElementsAre("docker", "stack", "rm", "shop"));
  EXPECT_EQ(processes.last.timeout, std::chrono::seconds(7));
  processes.status.code = 124;
  EXPECT_EQ(run().error().kind, DockerError::kRejected);
  EXPECT_EQ(run().error().message, "some output");
  processes.status.timed_out = true;
  EXPECT_EQ(run().error().kind, DockerError::kTimeout);
  EXPECT_EQ(run().error().message, "docker stack did not finish within 7 s and was stopped");
}

TEST(DockerError, TheCauseIsBetweenTheProgressAndAHint) {
  for (const std::string hint :
       {"", "\n\nRun 'docker run --help' for more information", "\nSee 'docker run --help'."}) {
    const DockerError error{DockerError::kRejected, "Pulling\ndocker: no space left on device" + hint + "\n"};
    EXPECT_EQ(error.last_line(), "docker: no space left on device");
  }
}

TEST(TaskDatabase, GetsRoomAndKeepsItsContent) {
  SystemFileSystem files;
  const std::string path = testing::TempDir() + "tasks-" + std::to_string(::getpid());
  EXPECT_TRUE(reserve_room_for_tasks(path).ok());
  EXPECT_FALSE(files.exists(path));
  ASSERT_TRUE(files.write_atomic(path, "states", 0600).ok());
  EXPECT_TRUE(reserve_room_for_tasks(path).ok());
  struct stat info {};
  ASSERT_EQ(::stat(path.c_str(), &info), 0);
  EXPECT_GT(info.st_blocks * 512, kRoomForTasks);
  EXPECT_EQ(*files.read(path), "states");
  EXPECT_FALSE(reserve_room_for_tasks(testing::TempDir()).ok());
  EXPECT_TRUE(files.remove(path).ok());
}

TEST(DockerSwarm, ParsesAManagersInfo) {
  const nlohmann::json info = nlohmann::json::parse(R"({"Swarm": {"NodeID": "n1", "NodeAddr": "10.9.0.1",
    "LocalNodeState": "active", "ControlAvailable": true, "Error": "",
    "RemoteManagers": [{"NodeID": "n2", "Addr": "10.9.0.2:2377"}, {"NodeID": "n1", "Addr": "10.9.0.1:2377"}],
    "Nodes": 2, "Managers": 2, "Cluster": {"ID": "s1"}}})");
  const Engine engine = engine_of(info);
  EXPECT_EQ(engine.state, Engine::State::kActive);
  EXPECT_TRUE(engine.manager && engine.has_leader);
  EXPECT_EQ(engine.swarm, "s1");
  EXPECT_THAT(engine.managers, ElementsAre("10.9.0.2", "10.9.0.1"));
}

TEST(DockerSwarm, AManagerWithoutALeaderIsPendingAndKnowsNoSwarm) {
  const nlohmann::json info = nlohmann::json::parse(R"({"Swarm": {"NodeID": "n1", "LocalNodeState": "pending",
    "ControlAvailable": true, "Error": "rpc error: code = Unknown desc = The swarm does not have a leader.",
    "RemoteManagers": [{"NodeID": "n1", "Addr": "10.9.0.1:2377"}], "Cluster": {"ID": ""}}})");
  const Engine engine = engine_of(info);
  EXPECT_TRUE(engine.manager && engine.in_swarm());
  EXPECT_FALSE(engine.has_leader);
  EXPECT_FALSE(engine_of(nlohmann::json::parse(R"({"Swarm": {"LocalNodeState": "inactive", "RemoteManagers": null}})"))
                   .in_swarm());
}

TEST(DockerSwarm, ALostManagerKeepsItsRoleAlone) {
  const nlohmann::json nodes = nlohmann::json::parse(R"([
    {"ID": "n1", "Spec": {"Labels": {"role": "etcd"}, "Role": "manager", "Availability": "drain"},
     "Status": {"State": "ready", "Addr": "10.9.0.1"},
     "ManagerStatus": {"Leader": true, "Reachability": "reachable", "Addr": "10.9.0.1:2377"}},
    {"ID": "n2", "Spec": {"Labels": {}, "Role": "manager", "Availability": "active"},
     "Status": {"State": "unknown", "Addr": "10.9.0.2"}}])");
  const std::vector<SwarmEntry> entries = entries_of(nodes);
  ASSERT_EQ(entries.size(), 2U);
  EXPECT_TRUE(entries[0].manager && entries[0].leader && entries[0].reachable && entries[0].drained);
  EXPECT_EQ(entries[0].address, "10.9.0.1");
  EXPECT_TRUE(entries[1].promoted);
  EXPECT_FALSE(entries[1].manager || entries[1].ready || entries[1].drained);
}

}  // namespace
}  // namespace terrace::node
