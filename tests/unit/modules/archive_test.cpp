// Unpacking module archives, and the entries that are rejected.
#include "modules/archive.h"

#include <archive.h>
#include <archive_entry.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "base/file_system.h"
#include "base/random.h"

namespace terrace::modules {
namespace {

using testing::HasSubstr;

class ArchiveTest : public testing::Test {
 protected:
  ArchiveTest() { std::filesystem::create_directories(folder + "/out"); }
  ~ArchiveTest() override { std::filesystem::remove_all(folder); }

  struct Entry {
    std::string name;
    std::string text = {};
    std::string link = {};
    unsigned type = AE_IFREG;
  };
  void write(const std::vector<Entry>& entries, bool zip = false) {
    archive* to = archive_write_new();
    if (zip) {
      archive_write_set_format_zip(to);
    } else {
      archive_write_add_filter_gzip(to);
      archive_write_set_format_pax_restricted(to);
    }
    ASSERT_EQ(archive_write_open_filename(to, path.c_str()), ARCHIVE_OK);
    for (const Entry& each : entries) {
      archive_entry* entry = archive_entry_new();
      archive_entry_set_pathname(entry, each.name.c_str());
      archive_entry_set_filetype(entry, each.type);
      archive_entry_set_perm(entry, 04755);
      archive_entry_set_size(entry, static_cast<la_int64_t>(each.text.size()));
      if (!each.link.empty()) archive_entry_set_symlink(entry, each.link.c_str());
      archive_write_header(to, entry);
      archive_write_data(to, each.text.data(), each.text.size());
      archive_entry_free(entry);
    }
    archive_write_free(to);
  }
  std::string rejection(const UnpackLimits& limits = {}) {
    const Status<std::string> done = unpack_archive(path, folder + "/out", limits);
    return done.ok() ? "" : done.error();
  }

  SystemFileSystem files;
  std::string folder = testing::TempDir() + "terrace-" + SystemRandom().uuid();
  std::string path = folder + "/archive";
};

TEST_F(ArchiveTest, TakesFilesOutOfBothKinds) {
  for (const bool zip : {false, true}) {
    write({{"main.tf", "a"}, {"sub/main.tf", "b"}}, zip);
    ASSERT_EQ(rejection(), "");
    EXPECT_EQ(*files.read(folder + "/out/sub/main.tf"), "b");
    EXPECT_EQ(files.info(folder + "/out/main.tf")->mode & 04000U, 0U);
    std::filesystem::remove_all(folder + "/out/sub");
  }
}

TEST_F(ArchiveTest, StopsAtItsLimits) {
  write({{"a", std::string(600, 'x')}, {"b", std::string(600, 'x')}});
  EXPECT_THAT(rejection({1000, 10}), HasSubstr("when unpacked"));
  EXPECT_THAT(rejection({2000, 1}), HasSubstr("more than 1 files"));
  EXPECT_EQ(rejection({2000, 2}), "");
}

TEST_F(ArchiveTest, WritesNothingOutsideOfItsFolder) {
  write({{"../beside", "x"}});
  EXPECT_NE(rejection(), "");
  write({{"away", "", folder, AE_IFLNK}, {"away/beside", "x"}});
  EXPECT_NE(rejection(), "");
  write({{"/beside", "x"}});
  EXPECT_EQ(rejection(), "");
  EXPECT_TRUE(files.exists(folder + "/out/beside"));
  EXPECT_FALSE(files.exists(folder + "/beside"));
}

TEST_F(ArchiveTest, LeavesDevicesOutAndNamesDamage) {
  write({{"pipe", "", "", AE_IFIFO}, {"file", "x"}});
  EXPECT_EQ(rejection(), "");
  EXPECT_FALSE(files.exists(folder + "/out/pipe"));
  ASSERT_TRUE(files.write_atomic(path, "no archive at all", 0644).ok());
  EXPECT_THAT(rejection(), HasSubstr("can't be unpacked"));
}

}  // namespace
}  // namespace terrace::modules
