#include "plan/approval.h"

#include <gtest/gtest.h>

namespace terrace::plan {
namespace {

lang::Value word(const char* text) {
  return text == nullptr ? lang::Value::unknown(lang::Type::string()) : lang::Value::string(text);
}

lang::Value word_set(const char* first, const char* second) {
  return lang::Value::set(lang::Type::string(), {word(first), word(second)});
}

lang::Value word_map(const char* key, const char* text) {
  return lang::Value::map(lang::Type::string(), {{key, word(text)}});
}

// Returns a plan that changes the attribute `value` of thing.a.
Plan plan_changing(Action action, lang::Value before, lang::Value after) {
  Plan plan;
  plan.resources.emplace_back().address = {"", state::Mode::kManaged, "thing", "a"};
  ResourceChange& change = plan.changes.emplace_back();
  change.action = action;
  if (action != Action::kCreate) change.before = lang::Value::object({{"value", std::move(before)}});
  change.after = lang::Value::object({{"value", std::move(after)}});
  return plan;
}

std::string unapproved_value(lang::Value approved, lang::Value now) {
  return unapproved(plan_changing(Action::kCreate, {}, std::move(approved)),
                    plan_changing(Action::kCreate, {}, std::move(now)));
}

TEST(Approval, UnknownValuesMayBecomeAnything) {
  EXPECT_EQ(unapproved_value(word(nullptr), word("a")), "");
  EXPECT_EQ(unapproved_value(word_map("k", nullptr), word_map("k", "a")), "");
  EXPECT_EQ(unapproved_value(word_set("m", nullptr), word_set("a", "m")), "");
  EXPECT_EQ(unapproved_value(word_set("m", nullptr), word_set("m", "m")), "");
  EXPECT_EQ(unapproved_value(word("a"), word("a").with_marks(lang::Marks::kSensitive)), "");
}

TEST(Approval, KnownValuesMustStay) {
  EXPECT_EQ(unapproved_value(word("a"), word("b")), "thing.a (value)");
  EXPECT_EQ(unapproved_value(word("a"), word(nullptr)), "thing.a (value)");
  EXPECT_EQ(unapproved_value(lang::Value::null(lang::Type::string()), word("a")), "thing.a (value)");
  EXPECT_EQ(unapproved_value(word_map("k", nullptr), word_map("other", "a")), "thing.a (value)");
  EXPECT_EQ(unapproved_value(word_set("m", nullptr), word_set("a", "b")), "thing.a (value)");
}

TEST(Approval, AnUpdateChangesOnlyWhatWasShown) {
  const Plan approved = plan_changing(Action::kUpdate, word("a"), word("a"));
  EXPECT_EQ(unapproved(approved, plan_changing(Action::kUpdate, word("drifted"), word("drifted"))), "");
  EXPECT_EQ(unapproved(approved, plan_changing(Action::kUpdate, word("drifted"), word("a"))), "thing.a (value)");
  EXPECT_EQ(unapproved(approved, plan_changing(Action::kDeleteThenCreate, word("a"), word("a"))), "thing.a");
}

TEST(Approval, AReplacementMayShrinkToAnUpdate) {
  EXPECT_EQ(unapproved(plan_changing(Action::kDeleteThenCreate, word("a"), word(nullptr)),
                       plan_changing(Action::kUpdate, word("a"), word("b"))),
            "");
}

}  // namespace
}  // namespace terrace::plan
