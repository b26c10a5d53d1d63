#include "cli/views/page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::cli {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(Page, TextStaysText) {
  EXPECT_EQ(html_text("<b a=\"1\" c='2'>&"), "&lt;b a=&quot;1&quot; c=&#39;2&#39;&gt;&amp;");
  EXPECT_EQ(html_text("Zoë\n\tä"), "Zoë\n\tä");
  EXPECT_EQ(html_text(std::string_view("\0\x1b", 2)), "\\u0000\\u001b");
  EXPECT_EQ(html_text("a\u202Eb\u2066c\u2014d"), "a\\u202eb\\u2066c\u2014d");
}

TEST(Page, ColoursOfTheTerminalStay) {
  EXPECT_EQ(html_of_terminal("a \x1b[1m\x1b[31m<x>\x1b[0m b"), "a <span class=\"t1 t31\">&lt;x&gt;</span> b");
  EXPECT_EQ(html_of_terminal("\x1b[2J\x1b]0;owned\x07"), "\\u001b[2J\\u001b]0;owned\\u0007");
}

TEST(Page, StacksLieRightOfThoseTheyNeed) {
  const std::string graph = stack_graph({{"vpc", {}, "1 to add", "create", "stack-1"},
                                         {"<i>", {"vpc"}, "\"", "none", "stack-2"},
                                         {"worker", {"vpc", "<i>", "elsewhere"}, "", "none", "stack-3"}});
  EXPECT_THAT(graph, HasSubstr("href=\"#stack-2\""));
  EXPECT_THAT(graph, Not(HasSubstr("<i>")));
  std::vector<int> columns;
  for (std::size_t at = graph.find("<rect x=\""); at != std::string::npos; at = graph.find("<rect x=\"", at + 1))
    columns.push_back(std::stoi(graph.substr(at + 9)));
  ASSERT_EQ(columns.size(), 3u);
  EXPECT_LT(columns[0], columns[1]);
  EXPECT_LT(columns[1], columns[2]);
  std::size_t arrows = 0;
  for (std::size_t at = graph.find("marker-end"); at != std::string::npos; at = graph.find("marker-end", at + 1))
    ++arrows;
  EXPECT_EQ(arrows, 2u);  // the arrow from worker to vpc is redundant
}

TEST(Page, LoadsNothing) {
  const std::string page = page_text("</title><script>alert(1)</script>", "", "<p>body</p>");
  EXPECT_THAT(page, HasSubstr("default-src 'none'"));
  EXPECT_THAT(page, Not(HasSubstr("<script>alert")));
  EXPECT_THAT(page, Not(HasSubstr("http://")));
  EXPECT_THAT(page, Not(HasSubstr("https://")));
}

}  // namespace
}  // namespace terrace::cli
