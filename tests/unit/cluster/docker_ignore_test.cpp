// The expected answers are those of moby/patternmatcher, with which BuildKit filters a context.
#include "cluster/apps/project/docker_ignore.h"

#include <tuple>

#include <gtest/gtest.h>

namespace terrace::cluster::docker_ignore_test {

TEST(DockerIgnore, ExcludesWhatBuildKitDoes) {
  const std::string key = "infra/harbor/keys/harbor.pem";
  const std::vector<std::pair<std::string, bool>> cases = {{"", false},
                                                           {"infra", true},
                                                           {"/infra/", true},
                                                           {"./infra/x/../harbor", true},
                                                           {"harbor", false},
                                                           {"*.pem", false},
                                                           {"**/*.pem", true},
                                                           {"**.pem", true},
                                                           {"**/keys", true},
                                                           {"infra/**", true},
                                                           {"*/*/keys", true},
                                                           {"inf?a", true},
                                                           {"[h-j]nfra", true},
                                                           {"[^i]nfra", false},
                                                           {"INFRA", false},
                                                           {"#infra", false},
                                                           {"infra # all", false},
                                                           {"\xEF\xBB\xBFinfra\r\n", true},
                                                           {"  infra  ", true},
                                                           {"*\n!infra", false},
                                                           {"!infra\n*", true},
                                                           {"infra\n!**/*.pem", false},
                                                           {"infra\n!infra/harbor/README.md", true},
                                                           {".", false}};
  for (const auto& [text, is_excluded] : cases) {
    const DockerIgnore ignore(text);
    EXPECT_EQ(ignore.excludes(key), is_excluded) << text;
    EXPECT_TRUE(is_excluded || !ignore.excludes_all_below("infra")) << text;
  }
}

}  // namespace terrace::cluster::docker_ignore_test
