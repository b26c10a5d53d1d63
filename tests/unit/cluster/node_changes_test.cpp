// Tests which running nodes a plan affects, and the text about them.
#include "cluster/edits/node_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::cluster {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

Group group(const std::string& role, int nodes) {
  Group made;
  made.role = role;
  made.desired = nodes;
  for (int i = 0; i < nodes; ++i) {
    Node node;
    node.id = "i-" + role + std::to_string(i);
    made.nodes.push_back(std::move(node));
  }
  return made;
}

const std::vector<NodeChange> kChanges = {{"etcd", "ami-1", "ami-2", false, false}, {"worker", "", "", false, true}};

TEST(NodeChanges, NameTheNodesAndTheCommandThatReplacesThem) {
  const std::string text = node_changes_text(kChanges, {group("etcd", 3), group("worker", 1)}, false);
  EXPECT_THAT(text, HasSubstr("etcd     i-etcd0, i-etcd1, i-etcd2 (image ami-1 -> ami-2)\n"));
  EXPECT_THAT(text, HasSubstr("worker   i-worker0 (configuration)\n"));
  EXPECT_THAT(text, HasSubstr("  terrace roll etcd\n  terrace roll worker\n"));
}

TEST(NodeChanges, EtcdIsRolledFirstAlsoWithOneMember) {
  const std::vector<Group> groups = {group("admiral", 1), group("etcd", 1), group("worker", 1)};
  std::vector<NodeChange> changes = kChanges;
  changes.insert(changes.begin(), {"admiral", "", "", false, true});
  EXPECT_THAT(roles_to_roll(changes, groups), ElementsAre("etcd", "admiral", "worker"));
  EXPECT_THAT(node_changes_text(changes, groups, false), HasSubstr("terrace roll etcd"));
}

TEST(NodeChanges, WithoutNodesTheTextIsEmpty) {
  EXPECT_THAT(node_changes_text(kChanges, {group("worker", 0)}, false), IsEmpty());
  EXPECT_THAT(roles_to_roll(kChanges, {group("worker", 0)}), IsEmpty());
}

}  // namespace
}  // namespace terrace::cluster
