// Sweeps the status of a service over the tasks that a failed update leaves in its slots.
#include "node/apps/tasks/slots.h"

#include <algorithm>
#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "node/apps/tasks/tasks.h"

namespace terrace::node::slots_test {

using Json = nlohmann::json;

constexpr Duration kSlotsNow = std::chrono::seconds(1'700'000'000);
constexpr int kUpdateAge = 100;

std::string ago(int seconds) {
  return rfc3339(kSlotsNow - std::chrono::seconds(seconds));
}

// A service with two slots, whose old tasks run.
struct SlottedService {
  explicit SlottedService(bool is_global) : is_global(is_global) {
    for (const int slot : {1, 2}) add(slot, "running", "running", 500);
  }
  void add(int slot, const std::string& state, const std::string& desired, int age) {
    tasks.push_back({{"ID", fmt::format("t{}", tasks.size())},
                     {"ServiceID", "s"},
                     {"Slot", is_global ? 0 : slot},
                     {"NodeID", fmt::format("n{}", slot)},
                     {"CreatedAt", ago(age)},
                     {"DesiredState", desired},
                     {"Status", {{"State", state}, {"Timestamp", ago(age)}}}});
  }
  ServiceView view(const Json& update = nullptr) const {
    const Json mode = is_global ? Json{{"Global", Json::object()}} : Json{{"Replicated", {{"Replicas", 2}}}};
    const Json labels{{"com.docker.stack.namespace", "shop"}, {"terrace.deploy", "d"}};
    const Json service{{"ID", "s"},
                       {"UpdatedAt", ago(60)},
                       {"UpdateStatus", update},
                       {"Spec", {{"Name", "shop_web"}, {"Labels", labels}, {"Mode", mode}}}};
    return applications_in({{parse_service(service)}, parse_tasks(tasks)}, kSlotsNow).at("shop").at(0);
  }
  bool is_global;
  std::vector<Json> tasks;
};

TEST(AppsSlots, ARunningTaskCountsWhateverHasEndedInItsSlot) {
  const std::vector<std::string> ends = {"failed", "rejected", "complete", "shutdown", "orphaned"};
  for (unsigned seed = 0; seed < 400; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](size_t limit) { return static_cast<int>(random() % limit); };
    SlottedService service(seed % 2 == 1);
    for (int count = below(6); count >= 0; --count)
      service.add(1 + below(2), ends.at(below(ends.size())), "shutdown", below(1000));
    std::ranges::shuffle(service.tasks, random);
    const ServiceView view = service.view();
    EXPECT_EQ(std::tuple(view.phase, view.running, view.desired, view.failed_task),
              std::tuple(ServicePhase::kRunning, 2U, 2U, ""))
        << "seed " << seed;
  }
}

TEST(AppsSlots, AnOldTaskDoesNotStandForASuccessorThatStarts) {
  for (const bool is_global : {false, true}) {
    for (const char* state : {"new", "pending", "preparing", "starting"}) {
      SlottedService service(is_global);
      service.add(1, state, "running", 50);
      EXPECT_EQ(std::pair(service.view().phase, service.view().running), std::pair(ServicePhase::kStarting, 2UL));
    }
  }
}

TEST(AppsSlots, AnUpdateThatKeptAnOldTaskHasFailedEvenIfDockerCallsItCompleted) {
  for (const char* update : {"completed", "paused", "rollback_completed"}) {
    for (const std::string state : {"failed", "rejected", "complete"}) {
      SlottedService service(false);
      service.add(2, state, "shutdown", kUpdateAge - 1);
      const ServiceView view = service.view({{"State", update}, {"StartedAt", ago(kUpdateAge)}});
      EXPECT_EQ(view.phase, ServicePhase::kFailed) << update << " " << state;
      EXPECT_EQ(view.failed_task, state == "rejected" ? "" : "web.2.t2") << "a rejected task has no output";
    }
  }
}

TEST(AppsSlots, AnUpdateWhoseTasksKeepEndingHasFailed) {
  const Json completed{{"State", "completed"}, {"StartedAt", ago(kUpdateAge)}};
  for (const int ends : {1, 2, 3, 4}) {
    SlottedService service(false);
    service.tasks.pop_back();
    for (int number = 1; number <= ends; ++number) service.add(2, "failed", "shutdown", kUpdateAge - number);
    service.add(2, "ready", "ready", 50);
    EXPECT_EQ(service.view(completed).phase, ends < 3 ? ServicePhase::kStarting : ServicePhase::kFailed) << ends;
    EXPECT_EQ(service.view().phase, ServicePhase::kStarting) << "a new service may wait for another";
    service.tasks.pop_back();
    service.add(2, "running", "running", 50);
    EXPECT_EQ(service.view(completed).phase, ServicePhase::kRunning) << ends;
  }
}

TEST(AppsSlots, SortsByTimeAndNotByItsText) {
  const SwarmTask older = parse_task({{"CreatedAt", "2026-01-01T00:00:00.5Z"}});
  const SwarmTask newer = parse_task({{"CreatedAt", "2026-01-01T00:00:00.55Z"}});
  EXPECT_EQ(newest_first({&older, &newer}), (TaskList{&newer, &older}));
}

}  // namespace terrace::node::slots_test
