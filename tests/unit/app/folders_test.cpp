// Tests which folders of a node a backup saves.
#include "app/volumes/folders.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace {
namespace folders_test {

TEST(Folders, OnlyThoseBesideDockersVolumesOnTheDataDiskAreSaved) {
  for (const char* name : {"/opt/data/a", "/opt/data/a/", "/opt//data/./a b/c", "/var/opt/data/a",
                           "/opt/data/docker-volumes-old", "/opt/data/a/docker-volumes"})
    EXPECT_TRUE(is_saved_folder(name)) << name;
  for (const char* name : {"/", "/opt", "/opt/data", "/opt/data/", "/var/opt/data/.", "/opt/database/a", "/srv/a",
                           "/opt/data/docker-volumes", "/var/opt/data/docker-volumes/a/_data", "/opt/data/a/..",
                           "/opt/data/a/../b", "/var/lib/docker/volumes/a", "/opt/data/{{.Task.Slot}}", "opt/data/a"})
    EXPECT_FALSE(is_saved_folder(name)) << name;
  EXPECT_FALSE(is_saved_folder("/opt/data/" + std::string(90, 'a'))) << "the ledger may have cut it";
}

TEST(Folders, ANameInASnapshotIsOneWordThatNoVolumeHas) {
  EXPECT_EQ(name_in_snapshot("shop_web-a.1"), "shop_web-a.1");
  EXPECT_EQ(name_in_snapshot("/opt/data/a b=*%"), "%2Fopt%2Fdata%2Fa%20b%3D%2A%25");
}

TEST(Folders, OfNestedOnesTheOutermostStays) {
  EXPECT_THAT(outermost({"/opt/data/a", "/opt/data/a/b", "/opt/data/ab", "/opt/data/ab/", "shop_data"}),
              testing::ElementsAre("/opt/data/a", "/opt/data/ab/", "shop_data"));
}

}  // namespace folders_test
}  // namespace terrace
