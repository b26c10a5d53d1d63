#include "lang/value.h"

#include <gtest/gtest.h>

namespace terrace::lang {
namespace {

TEST(Value, CanBeReplacedByAPartOfItself) {
  Value value = Value::list(Type::list(Type::string()),
                            {Value::list(Type::string(), {Value::string("a").with_marks(Marks::kSensitive)})});
  value = value.elements()[0];
  value = value.elements()[0];
  EXPECT_TRUE(value.identical(Value::string("a").with_marks(Marks::kSensitive)));
  Type type = Type::list(Type::map(Type::boolean()));
  type = type.element();
  type = type.element();
  EXPECT_EQ(type, Type::boolean());
}

// Recent types are found by the lengths of their names and the kinds of their attributes.
TEST(Value, ObjectsThatLookAlikeKeepTheirOwnTypes) {
  const Value strings = Value::list(Type::string(), {}), numbers = Value::list(Type::number(), {});
  const Type optional = Type::object({{"a", strings.type(), true}});
  EXPECT_EQ(Value::object({{"a", strings}}).type().constraint_text(), "object({a=list(string)})");
  EXPECT_EQ(Value::object({{"b", strings}}).type().constraint_text(), "object({b=list(string)})");
  EXPECT_EQ(Value::object({{"b", numbers}}).type().constraint_text(), "object({b=list(number)})");
  EXPECT_EQ(optional.constraint_text(), "object({a=optional(list(string))})");
}

TEST(Value, AnObjectTakesTheTypesThatItsSchemaLeavesOpen) {
  const Type open = Type::object({{"a", Type::dynamic()}, {"b", Type::string()}});
  const Value object = Value::object_like(open, {Value::boolean(true), Value::null(Type::string())});
  EXPECT_EQ(object.type().constraint_text(), "object({a=bool, b=string})");
  EXPECT_FALSE(object.type().has_dynamic());
  EXPECT_TRUE(Type::tuple({Type::list(open)}).has_dynamic());
}

}  // namespace
}  // namespace terrace::lang
