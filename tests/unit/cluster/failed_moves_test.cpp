// Tests which volumes -allow-data-loss may give up.
#include <gtest/gtest.h>

#include "base/loop.h"
#include "cluster/edits/data_loss.h"
#include "cluster/edits/node_volumes.h"
#include "records/catalog.h"
#include "support/memory_store.h"

namespace terrace::cluster {

TEST(FailedMoves, OnlyTheLastAttemptToClearANodeCounts) {
  const NodeVolumes moved = {{"a", {"db"}}, {"b", {"uploads"}}};
  AppsReport report;
  DataReport& data = report.data.emplace();
  data.volumes = {{"db", "shop", "a"}, {"uploads", "shop", "b"}};
  const auto after = [&](DataJobState state, const std::set<std::string>& cleared) {
    data.jobs.push_back({"", DataJobKind::kMove, "shop", state, "", "", "", "", cleared});
    return failed_moves(moved, report);
  };
  EXPECT_EQ(after(DataJobState::kFailed, {}), NodeVolumes());
  EXPECT_EQ(after(DataJobState::kFailed, {"a"}), (NodeVolumes{{"a", {"db"}}}));
  EXPECT_EQ(after(DataJobState::kSucceeded, {"a"}), NodeVolumes());
}

TEST(Termination, ConsentForOneCopyCoversAnotherOnlyAfterARollHasDeletedTheFirst) {
  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  test::MemoryStore store{clock};
  AppsReport report;
  report.volumes = NodeVolumes{{"a", {"db"}}, {"b", {"db"}}};
  ASSERT_TRUE(loop.run(kAppsReport.write(store, report)).ok());
  Losses approved{.volumes = {{"a", {"db"}}}};
  EXPECT_TRUE(loop.run(check_termination(store, approved, {"a"})).ok());
  EXPECT_FALSE(loop.run(check_termination(store, approved, {"b"})).ok());
  approved.restarted = {"db"};
  EXPECT_TRUE(loop.run(check_termination(store, approved, {"b"})).ok());
}

}  // namespace terrace::cluster
