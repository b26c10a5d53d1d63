#include "cluster/cluster_lock.h"

#include <gtest/gtest.h>

#include "cluster/wait.h"
#include "unit/cluster/operators.h"

namespace terrace::cluster::simulation {
namespace {

using std::chrono::minutes;

struct QuietWorld : World {
  QuietWorld() : World(1) { has_faults = false; }
  void tick() override {}
};

// Tries to take the lock after `delay`, and keeps it for a while.
World::Script rival(Duration delay, Status<>& outcome) {
  return [delay, &outcome](Operator& own) {
    own.sleep(delay);
    ClusterLock lock(own.cluster(), own);
    outcome = lock.acquire("up");
    own.sleep(minutes(5));
  };
}

TEST(ClusterLock, StaysWithARunThatWorksForLong) {
  QuietWorld world;
  Status<> second;
  const auto works = [](Operator& own) {
    ClusterLock lock(own.cluster(), own);
    ASSERT_TRUE(lock.acquire("up").ok());
    pause(own.cluster().loop, own, minutes(30));
    EXPECT_TRUE(lock.renew().ok());
  };
  world.run({works, rival(minutes(20), second)});
  ASSERT_FALSE(second.ok());
  EXPECT_EQ(second.error().code, Error::kConflict);
}

TEST(ClusterLock, ARunThatSleptLearnsThatItIsTakenOver) {
  QuietWorld world;
  Status<> second;
  const auto sleeps = [](Operator& own) {
    ClusterLock lock(own.cluster(), own);
    ASSERT_TRUE(lock.acquire("up").ok());
    own.sleep(minutes(21));
    EXPECT_FALSE(lock.renew().ok());
  };
  world.run({sleeps, rival(minutes(20), second)});
  EXPECT_TRUE(second.ok());
}

TEST(ClusterLock, ARunThatSleptKeepsItIfNobodyCame) {
  QuietWorld world;
  world.run({[](Operator& own) {
    ClusterLock lock(own.cluster(), own);
    ASSERT_TRUE(lock.acquire("up").ok());
    own.sleep(minutes(60));
    EXPECT_TRUE(lock.renew().ok());
  }});
}

}  // namespace
}  // namespace terrace::cluster::simulation
