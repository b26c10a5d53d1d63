#include "base/current_exception.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <new>
#include <stdexcept>

#include <nlohmann/json.hpp>

namespace terrace {
namespace {

template <typename Function>
std::string exception_text_of(Function function) {
  try {
    function();
  } catch (...) {
    return is_out_of_memory() ? "out of memory" : current_exception_text();
  }
  return "none";
}

TEST(CurrentException, HasItsTypeAndMessage) {
  EXPECT_EQ(exception_text_of([] { throw std::out_of_range("no such type"); }), "std::out_of_range: no such type");
  EXPECT_EQ(exception_text_of([] { throw 1; }), "int");
  EXPECT_EQ(exception_text_of([] { throw std::bad_alloc(); }), "out of memory");
}

TEST(CurrentException, MayBeAbsent) {
  EXPECT_FALSE(is_out_of_memory());
  EXPECT_THAT(current_exception_text(), testing::HasSubstr("without an exception"));
}

TEST(CurrentException, DoesNotQuoteJson) {
  for (const char* input : {R"({"password": "1234567)", "1234567e999999"}) {
    const std::string text = exception_text_of([&] { return nlohmann::json::parse(input); });
    EXPECT_THAT(text, testing::StartsWith("[json.exception."));
    EXPECT_THAT(text, testing::Not(testing::HasSubstr("1234567")));
  }
}

}  // namespace
}  // namespace terrace
