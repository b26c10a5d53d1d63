#include "cluster/directory/text_merge.h"

#include <gtest/gtest.h>

namespace terrace::cluster {
namespace {

MergedText merge(std::string_view base, std::string_view own, std::string_view incoming,
                 OnConflict on_conflict = OnConflict::kMark) {
  return merge_texts(base, own, incoming, on_conflict, "yours", "new");
}

TEST(MergeTexts, TakesTheChangesOfOneSide) {
  const MergedText merged = merge("a\nb\nc\nd\n", "a\nB\nc\nd\n", "a\nb\nc\nD\ne\n");
  EXPECT_EQ(merged.text, "a\nB\nc\nD\ne\n");
  EXPECT_EQ(merged.conflicts, 0);
}

TEST(MergeTexts, DeletedLinesStayDeleted) {
  EXPECT_EQ(merge("a\nb\nc\nd\n", "a\nc\nd\n", "a\nb\nc\n").text, "a\nc\n");
  EXPECT_EQ(merge("a\n", "", "a\n").text, "");
}

TEST(MergeTexts, TheSameChangeOnBothSidesIsNoConflict) {
  const MergedText merged = merge("a\nb\n", "a\nx\n", "a\nx\n");
  EXPECT_EQ(merged.text, "a\nx\n");
  EXPECT_EQ(merged.conflicts, 0);
}

TEST(MergeTexts, MarksConflictsAsGitDoes) {
  const MergedText merged = merge("a\nb\nc\n", "a\nx\nc\n", "a\ny\nc\n");
  EXPECT_EQ(merged.text, "a\n<<<<<<< yours\nx\n=======\ny\n>>>>>>> new\nc\n");
  EXPECT_EQ(merged.conflicts, 1);
  EXPECT_TRUE(has_conflict_marks(merged.text));
  EXPECT_FALSE(has_conflict_marks("a <<<<<<< b\n"));
}

TEST(MergeTexts, KeepsOwnLinesOnRequest) {
  EXPECT_EQ(merge("a\nb\nc\n", "a\nx\nc\n", "a\ny\nc\nd\n", OnConflict::kKeepOwn).text, "a\nx\nc\nd\n");
}

TEST(MergeTexts, KeepsOwnLineEndings) {
  const MergedText merged = merge("a\nb\nc\n", "a\r\nB\r\nc\r\n", "a\nb\nc\nd\n");
  EXPECT_EQ(merged.text, "a\r\nB\r\nc\r\nd\r\n");
  EXPECT_EQ(merged.conflicts, 0);
}

TEST(MergeTexts, ALastLineWithoutABreakIsALine) {
  EXPECT_EQ(merge("a\nb", "a\nb", "a\nc").text, "a\nc");
  EXPECT_EQ(merge("a", "b", "c").text, "<<<<<<< yours\nb\n=======\nc\n>>>>>>> new\n");
}

}  // namespace
}  // namespace terrace::cluster
