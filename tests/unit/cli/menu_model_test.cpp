#include "cli/commands/cluster/menu_model.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::cli {
namespace {

using Key = MenuModel::Key;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::Not;

MenuModel model_of(const std::vector<StackState>& stacks) {
  MenuModel model;
  model.set_rows(menu_rows(stacks));
  return model;
}

StackState stack(std::string name, std::size_t objects, bool created = true, bool locked = false) {
  return {std::move(name), objects, created, locked};
}

TEST(MenuModel, RowsSayHowTheStacksAre) {
  const auto rows = menu_rows({stack("vpc", 36), stack("s3", 0), stack("etcd", 0, false), stack("iam", 2, true, true)});
  EXPECT_EQ(rows[0].status, "2 of 4 created");
  EXPECT_EQ(rows[1].status, "36 objects");
  EXPECT_EQ(rows[2].status, "taken down");
  EXPECT_EQ(rows[3].status, "never created");
  EXPECT_EQ(rows[4].status, "2 objects, locked");
  EXPECT_THAT(rows, Contains(Field(&MenuRow::name, "session")));
}

TEST(MenuModel, WhatOnlyLooksRunsAtOnce) {
  MenuModel model = model_of({stack("vpc", 0, false)});
  EXPECT_FALSE(model.press(Key::kDown));
  EXPECT_FALSE(model.press(Key::kEnter));  // to the actions
  const auto action = model.press(Key::kEnter);
  ASSERT_TRUE(action);
  EXPECT_THAT(action->arguments, ElementsAre("plan", "vpc"));
}

// The rows and actions whose commands change something without a list and a question of their own: they are confirmed.
TEST(MenuModel, NothingRunsWithoutAQuestion) {
  const auto rows = menu_rows({stack("vpc", 3), stack("worker", 1), stack("rds", 1)});
  int changing = 0;
  for (const MenuRow& row : rows) {
    for (const MenuAction& action : row.actions) {
      EXPECT_THAT(action.arguments, Not(Contains("-auto-approve"))) << row.name << " " << action.label;
      changing += action.confirm.empty() ? 0 : 1;
    }
  }
  EXPECT_EQ(changing, 2);  // keys create, etcd backup
}

TEST(MenuModel, WhatDoesNotAskByItselfIsConfirmed) {
  MenuModel model = model_of({});
  while (model.rows()[model.row()].name != "ssh key") ASSERT_FALSE(model.press(Key::kDown));
  model.press(Key::kRight);
  model.press(Key::kDown);
  EXPECT_FALSE(model.press(Key::kEnter));
  ASSERT_TRUE(model.asks());
  EXPECT_FALSE(model.submit());  // an empty answer
  EXPECT_FALSE(model.asks());
  model.press(Key::kEnter);
  for (char letter : std::string("yesx")) model.type(letter);
  model.erase();
  const auto action = model.submit();
  ASSERT_TRUE(action);
  EXPECT_THAT(action->arguments, ElementsAre("keys", "create"));
}

TEST(MenuModel, TheQuestionOfACommandIsAnsweredInTheLog) {
  MenuModel model = model_of({stack("vpc", 3)});
  model.log("Plan: 3 to destroy");
  model.hear("  Enter a value: ");
  for (char letter : std::string("harbour")) model.type(letter);
  model.erase();
  model.hear("  Enter a value: ");  // still the same one
  EXPECT_THAT(model.log_view(2), ElementsAre("Plan: 3 to destroy", "  Enter a value: harbou_"));
  EXPECT_EQ(model.reply(), "harbou");
  EXPECT_FALSE(model.hears());
  EXPECT_THAT(model.log_view(1), ElementsAre("  Enter a value: harbou"));
}

TEST(MenuModel, TheChoiceStaysWithinTheRowsAlsoWhenTheyBecomeFewer) {
  MenuModel model = model_of({stack("vpc", 1), stack("s3", 1)});
  model.press(Key::kUp);
  EXPECT_EQ(model.row(), 0U);
  for (int i = 0; i < 100; ++i) model.press(Key::kDown);
  EXPECT_EQ(model.row(), model.rows().size() - 1);
  model.set_rows(menu_rows({}));
  EXPECT_EQ(model.row(), model.rows().size() - 1);
  model.set_rows({});
  EXPECT_FALSE(model.press(Key::kEnter));
}

TEST(MenuModel, TheLogShowsItsEndUnlessItWasScrolled) {
  MenuModel model = model_of({});
  for (int i = 0; i < 30; ++i) model.log(std::to_string(i));
  EXPECT_THAT(model.log_view(2), ElementsAre("28", "29"));
  model.press(Key::kPageUp);
  EXPECT_THAT(model.log_view(2), ElementsAre("18", "19"));
  model.log("30");  // what is read stays where it is
  EXPECT_THAT(model.log_view(2), ElementsAre("18", "19"));
  model.press(Key::kEnd);
  EXPECT_THAT(model.log_view(2), ElementsAre("29", "30"));
  for (int i = 0; i < 10; ++i) model.press(Key::kPageUp);
  EXPECT_THAT(model.log_view(5), ElementsAre("0"));
}

}  // namespace
}  // namespace terrace::cli
