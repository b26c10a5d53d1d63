// The answers have the form of the examples in EC2's API reference.
#include "node/apps/disks/ec2_disks.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "node/runtime/journal.h"
#include "support/scripted_network.h"

namespace terrace::node {
namespace ec2_disks_test {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

std::string volume(const char* id, const char* status, const char* attachment = "") {
  const std::string attached = fmt::format(
      "<item><instanceId>i-1</instanceId><device>/dev/xvdc</device><status>{}</status>"
      "<deleteOnTermination>true</deleteOnTermination></item>",
      attachment);
  return fmt::format(
      "<item><volumeId>{}</volumeId><size>30</size><availabilityZone>us-west-2a</availabilityZone><status>{}</status>"
      "<attachmentSet>{}</attachmentSet><tagSet><item><key>Team</key><value>blue</value></item>"
      "<item><key>aws:ec2:fleet-id</key><value>f</value></item></tagSet></item>",
      id, status, *attachment == 0 ? "" : attached);
}

std::string volumes(const std::string& items) {
  return "<DescribeVolumesResponse><volumeSet>" + items + "</volumeSet></DescribeVolumesResponse>";
}

std::string error(const char* code) {
  return fmt::format("<Response><Errors><Error><Code>{}</Code><Message>No.</Message></Error></Errors></Response>",
                     code);
}

class Ec2DisksTest : public testing::Test {
 protected:
  static aws::ClientConfig config() {
    aws::ClientConfig config;
    config.region = "us-west-2";
    return config;
  }

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  test::ScriptedNetwork network_;
  SeededRandom random_{1};
  Journal log_{clock_, "test"};
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  aws::Client client_{loop_, network_, random_, models_, keys_, config(), log_};
  Ec2Disks disks_{client_};
};

TEST_F(Ec2DisksTest, OnlyAnAvailableVolumeIsFree) {
  network_.answer(200, volumes(volume("free", "available", "detached") + volume("used", "in-use", "attached") +
                               volume("busy", "in-use", "busy") + volume("between", "in-use") +
                               volume("broken", "error", "attached")));
  network_.answer(200, "<DescribeSnapshotsResponse><snapshotSet/></DescribeSnapshotsResponse>");
  const DiskFacts facts = loop_.run(disks_.describe({"free"}, {})).value();
  EXPECT_EQ(facts.volumes.at("free").state, EbsVolume::kAvailable);
  EXPECT_EQ(facts.volumes.at("free").instance, "");
  EXPECT_EQ(facts.volumes.at("used").state, EbsVolume::kAttached);
  EXPECT_EQ(facts.volumes.at("used").device, "xvdc");
  EXPECT_TRUE(facts.volumes.at("used").is_deleted_on_termination);
  EXPECT_EQ(facts.volumes.at("busy").state, EbsVolume::kDetaching);
  EXPECT_EQ(facts.volumes.at("between").state, EbsVolume::kDetaching);
  EXPECT_EQ(facts.volumes.at("broken").state, EbsVolume::kError);
}

TEST_F(Ec2DisksTest, AUsersSnapshotIsNotTheLeaders) {
  network_.answer(200, volumes(""));
  network_.answer(200,
                  "<DescribeSnapshotsResponse><snapshotSet>"
                  "<item><snapshotId>users</snapshotId><status>completed</status></item>"
                  "<item><snapshotId>own</snapshotId><status>completed</status>"
                  "<startTime>1970-01-01T00:01:00.000Z</startTime>"
                  "<tagSet><item><key>TerraceSnapshot</key><value>regular</value></item></tagSet></item>"
                  "</snapshotSet></DescribeSnapshotsResponse>");
  const DiskFacts facts = loop_.run(disks_.describe({"vol-1"}, {})).value();
  ASSERT_EQ(facts.snapshots.size(), 1);
  EXPECT_EQ(facts.snapshots[0].id, "own");
  EXPECT_EQ(facts.snapshots[0].time, 60);
}

TEST_F(Ec2DisksTest, ASnapshotGetsTheTagsOfItsVolume) {
  network_.answer(200, volumes(volume("vol-1", "available")));
  network_.answer(200, "<CreateSnapshotResponse><snapshotId>snap-1</snapshotId></CreateSnapshotResponse>");
  EXPECT_TRUE(loop_.run(disks_.call({.kind = DiskCall::kSnapshot, .volume = "vol-1", .token = "regular"})).ok());
  EXPECT_THAT(network_.requests().back().body,
              AllOf(HasSubstr("Key=Team"), HasSubstr("Key=TerraceSnapshot"), Not(HasSubstr("fleet"))));
}

TEST_F(Ec2DisksTest, OnlyARefusalProvesThatACallHadNoEffect) {
  const auto code_after = [&](int status, const char* code) {
    network_.otherwise([=](const HttpRequest&) { return HttpResult(HttpResponse{status, {}, error(code)}); });
    return loop_.run(disks_.call({.kind = DiskCall::kAttach, .volume = "vol-1", .instance = "i-1"})).error().code;
  };
  EXPECT_EQ(code_after(403, "UnauthorizedOperation"), Error::kDenied);
  EXPECT_EQ(code_after(400, "VolumeInUse"), Error::kRefused);
  EXPECT_EQ(code_after(500, "InternalError"), Error::kOther);
}

}  // namespace ec2_disks_test
}  // namespace terrace::node
