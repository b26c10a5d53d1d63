// Sweeps the catalog. Each record has a sample in tests/fixtures/records, with the bytes that released programs write.
#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/file_system.h"
#include "records/apps/load_history.h"
#include "records/apps/messages.h"
#include "records/apps/run_input.h"
#include "records/catalog.h"
#include "records/cluster/etcd_recovery.h"
#include "support/damages.h"

namespace terrace {
namespace catalog_test {

using Json = nlohmann::json;

std::string sample_of(const RecordKind& kind) {
  std::string name = kind.key;
  std::ranges::replace(name, '/', '-');
  std::erase_if(name, [](char each) { return each == '{' || each == '}'; });
  const Result<std::string, FileError> text = SystemFileSystem().read("tests/fixtures/records/" + name);
  EXPECT_TRUE(text.ok()) << name;
  return text.ok() ? *text : "";
}

template <typename... T>
void expect_same_bytes(const Record<T>&... records) {
  const auto rewrite = [](const auto& record) {
    EXPECT_EQ(to_text(record.parse(sample_of(record)).value()), sample_of(record)) << record.key;
  };
  (rewrite(records), ...);
  const auto is_written_here = [](const CatalogEntry& each) {
    return each.kind.key.ends_with(".json") && !each.kind.key.starts_with(kStackSettingsFolder);
  };
  EXPECT_EQ(std::ranges::count_if(catalog(), is_written_here), sizeof...(T));
}

TEST(Catalog, StoredBytesStay) {
  expect_same_bytes(kMarker, kMemberReport, kMemberProblems, kEtcdReport, kBackupRequest, kUpgradeRequest, kMachines,
                    kSwarmObject, kApplyRequest, kRepairs, kRollNotice, kEtcdRoll, kRoleRoll, kClusterLease,
                    kAppVersion, kDesiredApp, kAppsNotification, kAppRecords, kAppsReport, kVolumeLedger, kRunBook,
                    kRunRequest, kLogRequest, kLogResponse, kDatabaseBook, kDatabaseRoots, kRotationRequest, kDataBook,
                    kDataRequest, kAppHistory, kOperationLog, kNodeLog, kUpdateRequest, kOutputRequest, kOutputPage,
                    kDiskBook, kDiskRequests, kEtcdRecovery, kDigestRequest, kDigestResponse, kInputRequest,
                    kInputAnswer, kMessageBook, kLoadDay);
  EXPECT_EQ(to_text(SwarmObject()), "{\"state\":\"etcd\"}\n");
}

TEST(Catalog, EachDamageOfEachRecordIsFound) {
  for (const auto& [kind, check] : catalog()) {
    const std::string good = sample_of(kind);
    EXPECT_TRUE(check(kind.key, good).ok()) << kind.key;
    for (const auto& [name, text] : test::damages_of(kind, good)) {
      const Status<> checked = check(kind.key, text);
      ASSERT_FALSE(checked.ok()) << kind.key << ", " << name;
      EXPECT_EQ(checked.error().code, Error::kDamaged);
      EXPECT_THAT(checked.error().message, testing::HasSubstr(kind.key));
    }
  }
}

// Adds the pointers to all members and elements of `value`.
void add_pointers(const Json& value, const Json::json_pointer& at, std::vector<Json::json_pointer>& all) {
  if (!value.is_structured()) return;
  for (const auto& [name, member] : value.items()) {
    all.push_back(at / name);
    add_pointers(member, at / name, all);
  }
}

TEST(Catalog, NoMemberMayHaveAWrongType) {
  for (const auto& [kind, check] : catalog()) {
    // A node's condition only explains, so a reader takes what it can.
    if (!kind.key.ends_with(".json") || kind.key == kMemberProblems.key) continue;
    const Json good = Json::parse(sample_of(kind));
    std::vector<Json::json_pointer> pointers;
    add_pointers(good, Json::json_pointer(), pointers);
    for (const Json::json_pointer& pointer : pointers) {
      const std::string path = pointer.to_string();
      if (kind.key == kMachines.key && (path.find("/problems") != std::string::npos ||
                                        path.ends_with("/disk_percent") || path.ends_with("/configuration")))
        continue;
      Json changed = good;
      changed[pointer] = good[pointer].is_string() ? Json(7) : Json("seven");
      EXPECT_FALSE(check(kind.key, changed.dump()).ok()) << kind.key << " " << path;
    }
  }
}

// To write the table: UPDATE_GOLDEN=1 ctest -R TheManual
TEST(Catalog, TheManualHasEachRecord) {
  std::string table = "| Key | Content | Limit | If it is damaged |\n|---|---|---|---|\n";
  for (const auto& [kind, check] : catalog()) {
    const size_t kibi = kind.max_bytes >> 10U;
    std::string remedy = kind.remedy;
    std::ranges::replace(remedy, '"', '`');
    table += fmt::format("| `{}` | {} | {} | {} |\n", kind.key, kind.content,
                         kibi < 1024 ? fmt::format("{} KiB", kibi) : fmt::format("{} MiB", kibi >> 10U), remedy);
  }
  SystemFileSystem files;
  const std::string path = "docs/internals/bucket.md";
  const std::string page = files.read(path).value();
  const std::string expected = page.substr(0, page.find("| Key |")) + table;
  if (std::getenv("UPDATE_GOLDEN") != nullptr) {
    ASSERT_TRUE(files.write_atomic(path, expected, 0644).ok());
  }
  EXPECT_EQ(files.read(path).value(), expected);
}

}  // namespace catalog_test
}  // namespace terrace
