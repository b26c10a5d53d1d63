#include "base/rarely_set.h"

#include <gtest/gtest.h>

#include <string>

namespace terrace {
namespace {

TEST(RarelySet, IsTheDefaultUntilItIsEditedAndCopiesAreIndependent) {
  RarelySet<std::string> one;
  const RarelySet<std::string> unedited = one;
  one.edit() = "a";
  RarelySet<std::string> copy = one;
  copy.edit() += "b";
  EXPECT_EQ(*unedited, "");
  EXPECT_EQ(*one, "a");
  EXPECT_EQ(*copy, "ab");
  copy = unedited;
  EXPECT_TRUE(copy->empty());
}

}  // namespace
}  // namespace terrace
