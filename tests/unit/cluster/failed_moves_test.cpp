// Tests which volumes -allow-data-loss may give up if their move fails.
#include <gtest/gtest.h>

#include "cluster/edits/node_volumes.h"

namespace terrace::cluster {

TEST(FailedMoves, OnlyTheLastAttemptToClearANodeCounts) {
  const NodeVolumes moved = {{"a", {"db"}}, {"b", {"uploads"}}};
  AppsReport report;
  report.features = {feature::kVolumeCopies};
  DataReport& data = report.data.emplace();
  data.volumes = {{"db", "shop", "a"}, {"uploads", "shop", "b"}};
  const auto after = [&](DataJobState state, const std::set<std::string>& cleared) {
    data.jobs.push_back({"", DataJobKind::kMove, "shop", state, "", "", "", "", cleared});
    return failed_moves(moved, report);
  };
  EXPECT_EQ(after(DataJobState::kFailed, {}), NodeVolumes());
  EXPECT_EQ(after(DataJobState::kFailed, {"a"}), (NodeVolumes{{"a", {"db"}}}));
  EXPECT_EQ(after(DataJobState::kSucceeded, {"a"}), NodeVolumes());
  report.features.clear();
  EXPECT_EQ(after(DataJobState::kFailed, {}), moved);
}

}  // namespace terrace::cluster
