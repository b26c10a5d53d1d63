#include "cluster/nodes/launches.h"

#include <gtest/gtest.h>

namespace terrace::cluster {
namespace {

TEST(Launch, HasTheConfigurationAtTheNodesLaunch) {
  const std::vector<Configuration> known = {{"third", 300}, {"second", 200}};
  Node node;
  node.template_version = "7";
  for (const auto& [launched, version] :
       {std::pair(400, "third"), std::pair(300, "third"), std::pair(299, "second"), std::pair(100, "")}) {
    node.launched_s = launched;
    EXPECT_EQ(launch_of(node, known), (Launch{"7", version})) << launched;
  }
}

}  // namespace
}  // namespace terrace::cluster
