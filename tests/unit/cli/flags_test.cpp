#include "cli/flags.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::cli {
namespace {

using testing::ElementsAre;

struct FlagsTest : testing::Test {
  bool json = false;
  std::string user;
  Flags flags{"nodes [options] [ROLE]", "Lists nodes."};
  FlagsTest() { flags.boolean("json", &json, "As JSON.").text("user", &user, "NAME", "Who."); }
};

TEST_F(FlagsTest, StandBeforeNamesAndAfterThem) {
  EXPECT_THAT(*flags.parse({"worker", "-json", "etcd", "--user", "admin"}), ElementsAre("worker", "etcd"));
  EXPECT_TRUE(json);
  EXPECT_EQ(user, "admin");
}

TEST(FlagsCount, FollowsTheUsageLine) {
  const auto counts = [](const char* usage) {
    std::vector<size_t> accepted;
    for (size_t count = 0; count <= 4; ++count) {
      if (Flags(usage, "").check_count(Arguments(count, "x")).ok()) accepted.push_back(count);
    }
    return accepted;
  };
  EXPECT_THAT(counts("apps [list] [options]"), ElementsAre(0));
  EXPECT_THAT(counts("autorepair resume [ID]"), ElementsAre(0, 1));
  EXPECT_THAT(counts("apps rollback [options] NAME [VERSION]"), ElementsAre(1, 2));
  EXPECT_THAT(counts("apps secret rotate [options] NAME database_url"), ElementsAre(2));
  EXPECT_THAT(counts("apps scale [options] NAME SERVICE=N..."), ElementsAre(2, 3, 4));
  EXPECT_THAT(counts("apps run [options] NAME SERVICE [-- COMMAND...]"), ElementsAre(2, 3, 4));
}

TEST_F(FlagsTest, TwoDashesEndThem) {
  EXPECT_THAT(*flags.parse({"-user=admin", "--", "-json", "-"}), ElementsAre("-json", "-"));
  EXPECT_FALSE(json);
}

TEST_F(FlagsTest, AreNotTakenFromAnotherProgramsArguments) {
  flags.passes_on();
  EXPECT_THAT(*flags.parse({"-user", "admin", "worker", "docker", "ps", "-json", "-unknown"}),
              ElementsAre("worker", "docker", "ps", "-json", "-unknown"));
  EXPECT_FALSE(json);
}

TEST_F(FlagsTest, NobodyKnowsAreNamed) {
  EXPECT_EQ(flags.parse({"worker", "-jsno"}).error(), "flag provided but not defined: -jsno");
  EXPECT_EQ(flags.parse({"worker", "-user"}).error(), "flag needs an argument: -user");
}

}  // namespace
}  // namespace terrace::cli
