// Pauses three writers for a backup, while Docker refuses one of its requests.
#include "node/worker/writer_pause.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/encoding.h"
#include "docker/labels.h"
#include "support/memory_file_system.h"

namespace terrace::node {
namespace writer_pause_test {

using Json = nlohmann::json;
using testing::IsEmpty;

struct PausingNode final : Network, Processes {
  ~PausingNode() override { loop.drop_tasks(); }

  Task<Result<ExitStatus, std::string>> execute(Command, std::function<void(std::string_view)>) override {
    co_return ExitStatus();
  }
  Task<HttpResult> send(HttpRequest request) override {
    const std::string url = percent_decode(request.url);
    if (!refused.empty() && url.ends_with(refused)) co_return HttpResponse{500, {}, ""};
    request.on_body(respond(url));
    co_return HttpResponse{200, {}, ""};
  }

  std::string respond(const std::string& url) {
    const auto has = [&](const std::string& part) { return url.find(part) != std::string::npos; };
    const auto mounts = [&](const std::string& id) {
      return Json::array({folders.contains(id) ? Json{{"Type", "bind"}, {"RW", true}, {"Source", folders.at(id)}}
                                               : Json{{"Type", "volume"}, {"RW", true}, {"Name", "shop_data"}}});
    };
    if (has("/logs")) return rfc3339(clock.wall()) + "  " + last_line + "\n";
    if (has(kPauseLabel))
      return Json::array({{{"Id", "backup"}, {"Labels", {{kPauseLabel, "60"}}}, {"Mounts", mounts("backup")}}}).dump();
    is_signalled = is_signalled || has("USR1");
    Json tasks = Json::array();
    for (const std::string id : {"a", "b", "c"}) {
      if (url.ends_with(id + "/pause")) paused.insert(id);
      if (url.ends_with(id + "/unpause")) paused.erase(id);
      tasks.push_back({{"Id", id}, {"State", paused.contains(id) ? "paused" : "running"}, {"Mounts", mounts(id)}});
    }
    return has(kTaskIdLabel) ? tasks.dump() : "{}";
  }

  Task<void> sleep() { co_await loop.sleep(std::chrono::seconds(3)); }
  void pass() {
    if (!std::exchange(is_started, true)) loop.spawn(pause.run());
    loop.run(sleep());
  }

  std::string refused;  // the end of a request's path
  std::string last_line = "pause";
  std::map<std::string, std::string> folders;  // that a container has in place of the volume
  std::set<std::string> paused;
  bool is_signalled = false;
  bool is_started = false;

  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  NoLog log;
  test::MemoryFileSystem files;
  DockerEngine docker{*this, *this, "socket"};
  WriterPause pause{loop, docker, *this, files, log};
};

TEST(WriterPause, AWriterThatDockerRefusesKeepsNoOtherPaused) {
  for (const std::string id : {"a", "b", "c"}) {
    SCOPED_TRACE(id);
    PausingNode node;
    node.refused = id + "/pause";
    node.pass();
    EXPECT_THAT(node.paused, IsEmpty());
    EXPECT_FALSE(node.is_signalled);

    node.refused = id + "/unpause";
    node.pass();
    EXPECT_EQ(node.paused.size(), 3);
    EXPECT_TRUE(node.is_signalled);

    node.last_line = "resume";
    node.pass();
    EXPECT_THAT(node.paused, testing::ElementsAre(id));
    node.refused.clear();
    node.pass();
    EXPECT_THAT(node.paused, IsEmpty());
  }
}

TEST(WriterPause, TheWritersOfAFolderArePausedByAnyOfItsPaths) {
  PausingNode node;
  node.folders = {{"backup", "/opt/data/a"}, {"a", "/var/opt/data/a/b"}, {"b", "/opt/data"}, {"c", "/opt/data/ab"}};
  node.pass();
  EXPECT_THAT(node.paused, testing::ElementsAre("a", "b"));
  node.last_line = "resume";
  node.pass();
  EXPECT_THAT(node.paused, IsEmpty());
}

TEST(WriterPause, AFailureEndsNoPauseThatTheBackupReliesOn) {
  PausingNode node;
  node.pass();
  node.paused.erase("b");  // a new task
  node.refused = "b/pause";
  node.pass();
  EXPECT_THAT(node.paused, testing::ElementsAre("a", "c"));
}

}  // namespace writer_pause_test
}  // namespace terrace::node
