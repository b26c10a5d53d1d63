// Tests documents from other writers. A value of the wrong type causes an error or is ignored, but never throws.
#include "base/json_fields.h"

#include <gtest/gtest.h>

#include "node/boot/bootstrap.h"
#include "node/boot/ignition.h"
#include "node/etcd/documents.h"
#include "node/etcd/reboot_lock.h"
#include "node/swarm/machines.h"
#include "records/cluster/etcd.h"

namespace terrace::node {
namespace {

using Json = nlohmann::json;

// Returns the document, and copies in which one value has another type or is missing.
std::vector<std::string> variants(const Json& document) {
  const Json others[] = {nullptr, true, -1, 1.5, 7, "x", "", Json::array({1, "a"}), Json{{"a", 1}}};
  std::vector<std::string> texts = {"", "[]", "{}", "7", "{", "\xfc", document.dump()};
  const Json flat = document.flatten();
  for (const auto& [place, value] : flat.items()) {
    for (Json::json_pointer at(place); !at.empty(); at.pop_back()) {
      for (const Json& other : others) {
        Json changed = document;
        changed[at] = other;
        texts.push_back(changed.dump());
      }
      Json without = document;
      Json& parent = without[at.parent_pointer()];
      if (parent.is_object()) parent.erase(at.back());
      texts.push_back(without.dump());
    }
  }
  return texts;
}

TEST(JsonFields, NoValueOfAnotherTypeThrows) {
  Marker marker;
  marker.token = "t";
  Marker restore;
  restore.kind = Marker::Kind::kRestore;
  restore.snapshot = "s";
  restore.restore = "r";
  ClusterReport report;
  report.members.push_back({Member{2, "i-1", "10.0.0.1", false, true}, EtcdStatus{}});
  report.backup = BackupAnswer{"r", "s", ""};
  const Machine machine{"i-1", "10.0.0.1", {{"role", "worker"}}};
  const std::vector<RebootHolder> holders = {{"i-1", "boot", "now"}};
  const std::string ignition = R"({"ignition": {"version": "3.3.0", "config": {"replace": {"source": "s3://a/b"}}},
    "storage": {"files": [{"path": "/a", "mode": 420, "contents": {"source": "data:,a", "verification": {"hash": "sha512-1"}}}],
                "directories": [{"path": "/b"}]},
    "systemd": {"units": [{"name": "a.service", "enabled": true, "contents": "a", "dropins": [{"name": "b", "contents": "c"}]}]},
    "passwd": {"users": [{"name": "core", "sshAuthorizedKeys": ["a"]}]}})";
  const std::pair<std::string, std::function<void(const std::string&)>> readers[] = {
      {to_text(marker), [](const std::string& text) { (void)from_text<Marker>(text); }},
      {to_text(restore), [](const std::string& text) { (void)from_text<Marker>(text); }},
      {to_text(Record{}), [](const std::string& text) { (void)parse_record(text); }},
      {to_text(Report{"i-1", "10.0.0.1", true, "t", 1, true}),
       [](const std::string& text) { (void)from_text<Report>(text); }},
      {to_text(report), [](const std::string& text) { (void)from_text<ClusterReport>(text); }},
      {to_text(BackupRequest{"r"}), [](const std::string& text) { (void)from_text<BackupRequest>(text); }},
      {to_text(machine), [](const std::string& text) { (void)from_text<Machine>(text); }},
      {to_text(std::vector<Machine>{machine}), [](const std::string& text) { (void)from_text<Machines>(text); }},
      {to_text(holders), [](const std::string& text) { (void)parse_reboot_holders(text); }},
      {ignition, [](const std::string& text) { (void)parse_ignition(text); }},
      {ignition, [](const std::string& text) { (void)replacement_of(text); }},
  };
  size_t read = 0;
  for (const auto& [document, reader] : readers) {
    for (const std::string& text : variants(Json::parse(document))) {
      EXPECT_NO_THROW(reader(text)) << text;
      ++read;
    }
  }
  EXPECT_GT(read, 1000U);
}

// Fields that decide about data never get a default.
TEST(JsonFields, DocumentsHaveALimitOfDepth) {
  const auto nested = [](size_t depth) { return std::string(depth, '[') + R"("\"[[")" + std::string(depth, ']'); };
  EXPECT_TRUE(checked_json(nested(kJsonDepth)).is_array());
  EXPECT_TRUE(checked_json(nested(kJsonDepth + 1)).is_discarded());
  EXPECT_TRUE(checked_json<nlohmann::ordered_json>(nested(1'000'000)).is_discarded());
}

TEST(JsonFields, AMarkerCountsOnlyWhole) {
  Marker marker;
  marker.token = "t";
  const Json good = Json::parse(to_text(marker));
  ASSERT_TRUE(from_text<Marker>(good.dump()).ok());
  for (const char* key : {"version", "generation", "state", "token", "cluster_id", "seed"}) {
    for (const Json& other : {Json(nullptr), Json(true), Json(-1), Json(1.5), Json::array()}) {
      Json changed = good;
      changed[key] = other;
      const Result<Marker> read = from_text<Marker>(changed.dump());
      ASSERT_FALSE(read.ok()) << changed.dump();
      EXPECT_EQ(read.error().code, Error::kDamaged);
      EXPECT_NE(read.error().message.find(key), std::string::npos) << read.error().message;
    }
  }
  Json odd = good;
  odd["cluster_id"] = "-1";
  EXPECT_FALSE(from_text<Marker>(odd.dump()).ok());
}

TEST(JsonFields, BytesThatAreNoUtf8AreWrittenAllTheSame) {
  EXPECT_EQ(json_text(Json{{"why", "the hook f\xfcr"}}), "{\"why\":\"the hook f\xef\xbf\xbdr\"}");
}

}  // namespace
}  // namespace terrace::node
