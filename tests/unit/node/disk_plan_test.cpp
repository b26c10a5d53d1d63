// Tests the chains of faults that the generated lives of simulate-volumes meet too rarely.
#include "node/apps/disks/disk_plan.h"

#include <gtest/gtest.h>

#include "base/try.h"

namespace terrace::node::disk_plan_test {

// Returns whether a move that began at 0 still asks for its volume after these failures, each at its time.
bool keeps_asking(const std::vector<std::pair<int64_t, Error::Code>>& failures) {
  DiskBook book;
  book.disks.emplace_back().move.token = "token";
  for (const auto& [time, code] : failures) {
    note_result(book, {.kind = DiskCall::kCreate, .snapshot = "snap-1", .token = "token"}, fail_with(code, "no"), time);
  }
  return !book.disks[0].move.token.empty();
}

TEST(DiskPlan, AVolumeWhoseAnswerIsLostIsAskedForAfterADenial) {
  EXPECT_FALSE(keeps_asking({{0, Error::kDenied}}));
  EXPECT_FALSE(keeps_asking({{0, Error::kOther}, {5, Error::kRefused}}));
  EXPECT_TRUE(keeps_asking({{0, Error::kOther}, {5, Error::kDenied}, {900, Error::kDenied}, {905, Error::kOther}}));
}

}  // namespace terrace::node::disk_plan_test
