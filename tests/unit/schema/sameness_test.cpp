#include "schema/sameness.h"

#include <gtest/gtest.h>

namespace terrace::schema {
namespace {

using lang::Type;
using lang::Value;

const Type kNames = Type::list(Type::string());

// Returns pairs of different representations of an empty value.
std::vector<std::pair<Value, Value>> nothings() {
  return {{Value::null(Type::string()), Value::string("")},
          {Value::null(Type::boolean()), Value::boolean(false)},
          {Value::null(Type::number()), Value::number(0)},
          {Value::null(kNames), Value::list(Type::string(), {})},
          {Value::null(Type::map(Type::string())), Value::map(Type::string(), {})},
          {Value::null(Type::set(Type::number())), Value::set(Type::number(), {})}};
}

Value object_of(Value member) {
  return Value::object({{"member", std::move(member)}, {"name", Value::string("n")}});
}

TEST(Sameness, NullEqualsEmpty) {
  for (const auto& [null, empty] : nothings()) {
    EXPECT_TRUE(is_empty(null) && is_empty(empty));
    for (const auto& [before, after] : {std::pair(null, empty), std::pair(empty, null)}) {
      EXPECT_TRUE(as_before(before, after).identical(before));
      const Value inside = object_of(before);
      EXPECT_TRUE(as_before(inside, object_of(after)).identical(inside));
      const Value list = Value::list(inside.type(), {inside}), set = Value::set(inside.type(), {inside});
      EXPECT_TRUE(as_before(list, Value::list(inside.type(), {object_of(after)})).identical(list));
      EXPECT_TRUE(as_before(set, Value::set(inside.type(), {object_of(after)})).identical(set));
    }
  }
}

TEST(Sameness, EverythingElseIsAChange) {
  const Value text = Value::string("a"), unknown = Value::unknown(Type::string());
  for (const auto& [before, after] : {std::pair(text, Value::string("")), std::pair(text, Value::null(Type::string())),
                                      std::pair(Value::string(""), text), std::pair(Value::string(""), unknown),
                                      std::pair(Value::null(Type::string()), unknown)}) {
    EXPECT_TRUE(as_before(before, after).identical(after));
    EXPECT_TRUE(as_before(object_of(before), object_of(after)).identical(object_of(after)));
  }
  // An additional element is a change, even if it is empty.
  const Value none = Value::list(object_of(text).type(), {});
  const Value one = Value::list(object_of(text).type(), {object_of(Value::null(Type::string()))});
  EXPECT_TRUE(as_before(none, one).identical(one));
}

}  // namespace
}  // namespace terrace::schema
