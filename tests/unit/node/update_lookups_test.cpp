#include "node/boot/update_lookups.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/temporary_folder.h"
#include "support/imitated_updaters.h"

namespace terrace::node::update_lookups_test {

using testing::HasSubstr;

class UpdateLookupsTest : public testing::Test {
 public:
  UpdateLookupsTest() {
    const std::string program = programs.path() + "/flatcar-setgoodroot";
    std::ofstream(program) << "#!/bin/sh\n";
    std::filesystem::permissions(program, std::filesystem::perms::owner_all);
    flatcar.boot();
    fedora.boot();
  }

  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  SeededRandom random{1};
  test::ImitatedFlatcar flatcar{clock, random, "1.0"};
  test::ImitatedFedora fedora{clock, random, "1.0"};
  TemporaryFolder programs = std::move(*TemporaryFolder::create());
};

TEST_F(UpdateLookupsTest, EachLookupThatFailsIsAProblemAndTheOthersStillAnswer) {
  const struct {
    test::ImitatedSystem& system;
    NodeVersions versions;
    std::vector<std::string> commands;
  } systems[] = {{flatcar, {"flatcar"}, {"update_engine_client", "rootdev", "cgpt"}},
                 {fedora, {"fedora-coreos"}, {"systemctl", "rpm-ostree"}}};
  for (const auto& [system, versions, commands] : systems) {
    EXPECT_EQ(loop.run(try_update_lookups(system, versions, programs.path())).problem, "");
    for (const std::string& command : commands) {
      system.failing = command;
      const UpdateLookups lookups = loop.run(try_update_lookups(system, versions, programs.path()));
      EXPECT_THAT(lookups.problem, HasSubstr(command));
      EXPECT_THAT(lookups.answers, HasSubstr("$ " + command));
      EXPECT_THAT(lookups.answers, HasSubstr("(exit status 0)"));
    }
  }
}

TEST_F(UpdateLookupsTest, TheyChangeNothingAndLookForTheProgramThatWould) {
  flatcar.boots_passive = true;
  EXPECT_THAT(loop.run(try_update_lookups(flatcar, {"flatcar"}, programs.path())).answers, HasSubstr("\n3\n4\n"));
  EXPECT_TRUE(flatcar.boots_passive);
  EXPECT_THAT(loop.run(try_update_lookups(flatcar, {"flatcar"}, "/nowhere")).problem, HasSubstr("flatcar-setgoodroot"));
}

}  // namespace terrace::node::update_lookups_test
