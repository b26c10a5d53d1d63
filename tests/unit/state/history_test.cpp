#include "state/history.h"

#include <gtest/gtest.h>

#include <random>

namespace terrace::state {
namespace {

// Returns the state as it is read after a save that set the value of one object.
State saved_with(const State& stored, const std::string& name, int value) {
  State next = stored;
  next.lineage = "one";
  next.applied_values["region"] = "\"us-west-2\"";
  auto object = std::make_shared<Object>();
  object->attributes = R"({"id":")" + name + R"(","value":)" + std::to_string(value) + "}";
  next.at({"", Mode::kManaged, "aws_vpc", name}, {}, "provider[\"registry.terraform.io/hashicorp/aws\"]").current =
      object;
  ++next.serial;
  extend_history(stored, next);
  return parse_state(serialize_state(next), "saved").value;
}

TEST(History, TellsAnOlderCopyFromOneThatChangedWhateverTheSerials) {
  std::mt19937 random(33);
  int value = 0;
  const auto applied = [&](State state, int times) {
    for (int i = 0; i < times; ++i) state = saved_with(state, "v" + std::to_string(random() % 3), ++value);
    return state;
  };
  for (int common = 1; common < 4; ++common) {
    for (int behind = 0; behind < 4; ++behind) {
      for (int ahead = behind + 1; ahead < 6; ++ahead) {
        const State base = applied({}, common);
        EXPECT_EQ(ancestry(applied(base, ahead), applied(base, behind)),
                  behind == 0 ? Ancestry::kFollows : Ancestry::kDiverged);
      }
    }
  }
}

TEST(History, ASaveThatChangesNoObjectIsNoChange) {
  const State base = saved_with({}, "a", 1);
  const State newer = saved_with(saved_with(base, "a", 2), "a", 3);
  EXPECT_EQ(ancestry(newer, saved_with(base, "a", 1)), Ancestry::kFollows);
}

TEST(History, AChangeThatWasUndoneAfterTheCopyIsAChange) {
  const State base = saved_with(saved_with({}, "a", 1), "a", 2);
  EXPECT_EQ(ancestry(saved_with(saved_with(base, "b", 1), "b", 2), saved_with(base, "a", 1)), Ancestry::kDiverged);
}

TEST(History, IsUnknownAfterAProgramDroppedItOrBeyondItsLength) {
  const State base = saved_with({}, "a", 1);
  State dropped = saved_with(base, "a", 2);
  dropped.history.clear();
  EXPECT_EQ(ancestry(dropped, base), Ancestry::kUnknown);
  EXPECT_EQ(ancestry(saved_with(dropped, "a", 3), dropped), Ancestry::kFollows);
  State late = base;
  for (int value = 2; value < 250; ++value) late = saved_with(late, "a", value);
  EXPECT_EQ(ancestry(late, base), Ancestry::kUnknown);
  EXPECT_LT(late.history.size(), 4000U);
}

TEST(History, APlainRootModuleHasNone) {
  State next;
  next.serial = 1;
  extend_history({}, next);
  EXPECT_EQ(next.history, "");
}

}  // namespace
}  // namespace terrace::state
