// Tests hooks that were saved with Windows line endings.
#include "node/boot/hooks.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "base/curl_network.h"
#include "node/runtime/journal.h"

namespace terrace::node {
namespace {

TEST(Hooks, OneWithWindowsLineEndingsIsNamedAndTheOthersRun) {
  std::string pattern = testing::TempDir() + "hooks-XXXXXX";
  const std::string folder = mkdtemp(pattern.data());
  std::filesystem::create_directory(folder + "/d");
  std::ofstream(folder + "/d/10-windows") << "#!/bin/bash\r\ntouch " << folder << "/wrong\r\n";
  std::ofstream(folder + "/d/20-good") << "touch " << folder << "/good\n";
  SystemClock clock;
  Loop loop(clock, nullptr);
  CurlNetwork network(loop, CurlOptions{});
  loop.set_waiter(&network);
  SystemFileSystem files;
  Journal log(clock, "test");
  const std::string problems = loop.run(run_hooks_once(loop, files, log, folder + "/d", "v1", folder + "/record"));
  EXPECT_EQ(problems, "the hook 10-windows has Windows line endings (CRLF) and was not run: save it with LF");
  EXPECT_TRUE(std::filesystem::exists(folder + "/good"));
  EXPECT_FALSE(std::filesystem::exists(folder + "/wrong"));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace terrace::node
