// A node's own problems: their encoding, the state of disks, which changes wait, and which images may be removed.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/boot/disks.h"
#include "node/boot/file_units.h"
#include "node/boot/vital_units.h"
#include "node/swarm/unused_images.h"
#include "records/cluster/node_condition.h"
#include "support/memory_file_system.h"

namespace terrace::node {
namespace {

TEST(NodeCondition, IsReadAsWrittenAndLimited) {
  const NodeCondition condition{"v1", {node_problem(problem_code::kDiskFull, "one\ntwo\x1b\n")}};
  EXPECT_EQ(condition.problems[0].message, "one two ");
  nlohmann::json object = nlohmann::json::object();
  write_condition(NodeCondition{"v1", {{problem_code::kDiskFull, "full"}}}, &object);
  EXPECT_EQ(read_condition(object), (NodeCondition{"v1", {{problem_code::kDiskFull, "full"}}}));
  std::string long_text;
  for (int i = 0; i < 1000; ++i) long_text += "ä";
  for (int i = 0; i < 100; ++i) object["problems"].push_back({{"code", "new"}, {"message", long_text}});
  const NodeCondition read = read_condition(object);
  EXPECT_EQ(read.problems.size(), 8U);
  EXPECT_LE(read.problems[1].message.size(), 600U);
  EXPECT_THAT(read.problems[1].message, testing::EndsWith("ä..."));
  EXPECT_EQ(read_condition(nlohmann::json::parse(R"({"configuration": 1, "problems": [2, {}]})")), NodeCondition{});
}

TEST(NodeCondition, RunsAConfigurationOnlyIfAllOfItIsInEffect) {
  EXPECT_TRUE((NodeCondition{"v1", {{problem_code::kDiskFull, ""}}}.runs_configuration("v1")));
  EXPECT_FALSE((NodeCondition{"v1", {}}.runs_configuration("v2")));
  EXPECT_FALSE(NodeCondition{}.runs_configuration(""));
  for (const char* code : {problem_code::kRebootPending, problem_code::kConfiguration, problem_code::kEtcdImage})
    EXPECT_FALSE((NodeCondition{"v1", {{code, ""}}}.runs_configuration("v1"))) << code;
}

TEST(DiskProblem, NamesTheDiskAndTheCause) {
  Disk disk{"data", "/opt/data", "opt-data.mount", DiskUsage{100, 6, 0.94, false}};
  EXPECT_FALSE(disk_problem(disk, "disk_missing An old report."));
  disk.usage->used = 0.95;
  EXPECT_EQ(disk_problem(disk, "")->code, problem_code::kDiskFull);
  disk.usage->read_only = true;
  EXPECT_EQ(disk_problem(disk, "")->code, problem_code::kDiskUnusable);
  disk.usage.reset();
  EXPECT_THAT(disk_problem(disk, "")->message, testing::EndsWith("journalctl -u opt-data.mount"));
  EXPECT_EQ(disk_problem(disk, "disk_missing It is not attached.\n"),
            (NodeProblem{problem_code::kDiskMissing,
                         "The data disk (/opt/data) is not mounted, so Docker does not run. It is not attached."}));
}

TEST(FileUnits, NoChangeStopsEtcdOrContainers) {
  test::MemoryFileSystem files;
  const VitalUnits vital(files, "");
  for (const char* path :
       {"/etc/systemd/system/docker.service.d/a.conf", "/etc/systemd/system/docker.socket",
        "/etc/systemd/system/var-lib-etcd.mount", "/etc/systemd/system/containerd.service.d/a.conf",
        "/etc/systemd/system/terrace-etcd.service", "/etc/docker/daemon.json", "/etc/containerd/config.toml"})
    EXPECT_EQ(vital.reader_of(path), unit_of_file(path)) << path;
  EXPECT_EQ(unit_of_file("/etc/terrace/etcd.env"), kEtcdImageUnit);
  EXPECT_EQ(vital.reader_of("/etc/terrace/etcd.env"), "");
  EXPECT_EQ(unit_of_file("/etc/sysctl.d/10-a.conf"), "systemd-sysctl.service");
  EXPECT_EQ(unit_of_file("/etc/motd"), "");
}

TEST(UnusedImages, AreThoseThatCanBePulledAgainOldestFirst) {
  const nlohmann::json images = nlohmann::json::parse(R"([
    {"Id": "new", "Created": 9, "RepoTags": ["web:2"], "RepoDigests": ["web@sha256:2"]},
    {"Id": "untagged", "Created": 5, "RepoTags": ["<none>:<none>"], "RepoDigests": ["<none>@<none>"]},
    {"Id": "old", "Created": 1, "RepoTags": null, "RepoDigests": ["web@sha256:1"]},
    {"Id": "stopped", "RepoTags": ["db:1"], "RepoDigests": ["db@sha256:1"]},
    {"Id": "etcd", "RepoTags": ["etcd:1"], "RepoDigests": ["etcd@sha256:1"]},
    {"Id": "base", "RepoTags": ["base:1"], "RepoDigests": ["base@sha256:1"]},
    {"Id": "built", "ParentId": "base", "RepoTags": ["mine:1"], "RepoDigests": []}])");
  const nlohmann::json containers = nlohmann::json::parse(R"([{"ImageID": "stopped"}])");
  std::vector<std::string> ids;
  for (const UnusedImage& each : unused_images(images, containers, "etcd")) ids.push_back(each.id);
  EXPECT_THAT(ids, testing::ElementsAre("old", "untagged", "new"));
  EXPECT_TRUE(unused_images(images, nullptr, "etcd").empty()) << "the containers are unknown";
}

}  // namespace
}  // namespace terrace::node
