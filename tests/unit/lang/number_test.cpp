// Formats numbers as Terraform 1.15 does, which shows their precision. The console's golden files cover expressions.
#include "lang/number.h"

#include <gtest/gtest.h>

namespace terrace::lang {
namespace {

TEST(Number, IsWrittenInTheFewestDigitsOfItsPrecision) {
  EXPECT_EQ(Number::from_double(0x1p60).text(), "1152921504606847000");
  EXPECT_EQ((Number::from_double(0x1p60) + *Number::parse("0")).text(), "1152921504606846976");
  EXPECT_EQ(Number::from_double(1e23).text(), "100000000000000000000000");
  EXPECT_EQ(Number::from_double(-0.1).text(), "-0.1");
  EXPECT_EQ(Number::from_double(9.999999999999998).text(), "9.999999999999998");
  EXPECT_EQ((Number(1) / Number(3)).text(), "0.33333333333333333334");
  EXPECT_EQ((*Number::parse("0.1") + *Number::parse("0.2")).text(), "0.3");
  EXPECT_EQ(Number::parse("123456789.000")->text(), "123456789");
  EXPECT_EQ(Number::parse("-0.00120")->text(), "-0.0012");
  EXPECT_EQ(Number(INT64_MIN).text(), "-9223372036854775808");
}

// A state stores only the text.
TEST(Number, EqualsItsParsedText) {
  for (const Number& number : {Number::from_double(0x1p60), Number::from_double(0.3), Number(2) / Number(3)}) {
    std::optional<Number> read = Number::parse(number.text());
    ASSERT_TRUE(read);
    EXPECT_EQ(*read, number);
    EXPECT_EQ(read->hash(), number.hash());
  }
  EXPECT_NE(*Number::parse("1152921504606846975"), *Number::parse("1152921504606846976"));
}

TEST(Number, BeyondTheLimitsIsRejectedQuickly) {
  for (const char* text : {"1e19999", "1e-19999", "1e999999999999999999999", "-1e99999999999"})
    EXPECT_FALSE(Number::parse(text)) << text;
  EXPECT_TRUE(Number::parse("0e999999999"));
  Number large = *Number::parse("1e15000");
  for (int i = 0; i < 100; ++i) large = large * large;
  EXPECT_TRUE(large.is_infinite());
}

}  // namespace
}  // namespace terrace::lang
