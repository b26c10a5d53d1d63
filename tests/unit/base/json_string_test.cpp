#include "base/json_string.h"

#include <gtest/gtest.h>

namespace terrace {
namespace {

TEST(JsonString, EscapesAsGoDoes) {
  std::string out = "x=";
  append_json_string(out, "\"\\/\n\r\t\b\f\x01\x1f<>&\u2028\u2029é");
  EXPECT_EQ(out, R"(x="\"\\/\n\r\t\b\f\u0001\u001f\u003c\u003e\u0026\u2028\u2029é")");
}

}  // namespace
}  // namespace terrace
