// etcd's files on a disk, under a supervisor that starts etcd again when it has ended.
#include "node/etcd/local_etcd.h"

#include <filesystem>
#include <fstream>

#include <unistd.h>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "node/runtime/certificates.h"
#include "node/runtime/journal.h"
#include "support/scripted_network.h"

namespace terrace::node {
namespace {

// Its etcd makes a data directory wherever it is started.
class Restarting final : public Supervisor {
 public:
  explicit Restarting(std::string data) : data_(std::move(data)) {}
  Task<Status<>> start() override {
    wanted_ = true;
    begin();
    co_return Status<>();
  }
  Task<void> stop() override {
    wanted_ = false;
    co_return;
  }
  Task<bool> running() override { co_return false; }  // it always waits to be started again
  Task<std::string> last_exit() override { co_return "exit status 125: No such image"; }
  void begin() const {
    if (!wanted_) return;
    std::filesystem::create_directories(data_ + "/member/wal");
    std::ofstream(data_ + "/member/wal/0.wal") << "log";
  }

 private:
  std::string data_;
  bool wanted_ = false;
};

class LocalEtcdTest : public testing::Test {
 protected:
  LocalEtcdTest() : root_(make_root()), supervisor_(NodePaths(root_).etcd + "/data") { trust("harbor"); }
  ~LocalEtcdTest() override { std::filesystem::remove_all(root_); }

  static std::string make_root() {
    std::string pattern = testing::TempDir() + "etcd-XXXXXX";
    return mkdtemp(pattern.data());
  }
  // A certificate of a new CA.
  void trust(const std::string& cluster) {
    const Authority ca = *parse_authority(*make_authority(cluster, clock_, random_));
    const std::string made =
        *certify(ca, certificate_.holder(), certificate_.key()->public_key(), kCertificateLife, clock_, random_);
    EXPECT_TRUE(certificate_.write(made, ca.bundle()).ok());
  }
  nlohmann::json configuration() const {
    std::ifstream file(NodePaths(root_).etcd_config);
    return nlohmann::json::parse(file);
  }
  std::string cluster_state() const { return configuration().at("initial-cluster-state"); }

  std::string root_;
  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  SystemFileSystem files_;
  test::ScriptedNetwork network_;  // the bucket is away
  SeededRandom random_{1};
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  Journal log_{clock_, "test"};
  aws::Client client_{loop_, network_, random_, models_, keys_, aws::ClientConfig(), log_};
  BucketStore store_{client_, "bucket"};
  Restarting supervisor_;
  NodeCertificate certificate_{files_, clock_, random_, NodePaths(root_).tls, {"i-1", {"10.0.0.1"}}};
  LocalEtcd etcd_{loop_, files_, store_, supervisor_, NodePaths(root_), certificate_.paths(), "i-1", "10.0.0.1"};
};

TEST_F(LocalEtcdTest, NothingBeginsAnewWhereTheDataWereMovedAway) {
  EtcdStart first;
  first.fresh = true;
  ASSERT_TRUE(loop_.run(etcd_.start(first)).ok());
  EXPECT_EQ(cluster_state(), "new");
  ASSERT_TRUE(*etcd_.has_data());
  ASSERT_TRUE(loop_.run(etcd_.start(EtcdStart{})).ok());
  EXPECT_EQ(cluster_state(), "existing");
  ASSERT_TRUE(loop_.run(etcd_.put_aside()).ok());
  supervisor_.begin();
  EXPECT_FALSE(*etcd_.has_data());
}

TEST_F(LocalEtcdTest, SaysWhyAStartDidNotLastUnlessItWasStopped) {
  ASSERT_TRUE(loop_.run(etcd_.start(EtcdStart{})).ok());
  loop_.run(etcd_.stop());
  EXPECT_FALSE(loop_.run(etcd_.running()));
  EXPECT_EQ(etcd_.start_failure(), "");
  ASSERT_TRUE(loop_.run(etcd_.start(EtcdStart{})).ok());
  EXPECT_FALSE(loop_.run(etcd_.running()));
  EXPECT_EQ(etcd_.start_failure(), "etcd exited soon after its start, with exit status 125: No such image");
}

TEST_F(LocalEtcdTest, AMissingDiskIsNotLostData) {
  etcd_.require_disk();
  EXPECT_FALSE(etcd_.has_data().ok());
  EXPECT_FALSE(etcd_.write_record(Record{}).ok());
  EXPECT_FALSE(loop_.run(etcd_.start(EtcdStart{})).ok());
  EXPECT_FALSE(std::filesystem::exists(NodePaths(root_).etcd));
}

// etcd reads whom to trust, and which peers to accept, when it starts.
TEST_F(LocalEtcdTest, KnowsWhenEtcdHasToStartAgain) {
  EtcdStart first;
  first.fresh = true;
  ASSERT_TRUE(loop_.run(etcd_.start(first)).ok());
  EXPECT_FALSE(etcd_.is_outdated());
  trust("another");
  EXPECT_TRUE(etcd_.is_outdated());
  ASSERT_TRUE(loop_.run(etcd_.start(EtcdStart{})).ok());
  EXPECT_FALSE(etcd_.is_outdated());
  nlohmann::json lenient = configuration();  // as a release before 0.4.0 has stored it
  lenient["peer-transport-security"].erase("allowed-hostname");
  ASSERT_TRUE(files_.write_atomic(NodePaths(root_).etcd_config, lenient.dump(), 0600).ok());
  EXPECT_TRUE(etcd_.is_outdated());
  ASSERT_TRUE(loop_.run(etcd_.start(EtcdStart{})).ok());
  EXPECT_FALSE(etcd_.is_outdated());
  EXPECT_EQ(configuration()["peer-transport-security"]["allowed-hostname"], nlohmann::json::array({kMemberName}));
  EXPECT_FALSE(configuration()["client-transport-security"].contains("allowed-hostname"));
}

TEST_F(LocalEtcdTest, ADiskThatIsAwayIsNotAnEmptyOne) {
  namespace fs = std::filesystem;
  const std::string place = NodePaths(root_).etcd;
  std::string disk = "/dev/shm/disk-XXXXXX";  // another file system than root_
  ASSERT_NE(mkdtemp(disk.data()), nullptr);
  fs::create_directories(directory_of(place));
  fs::create_symlink(disk, place);
  EXPECT_FALSE(*etcd_.has_data());
  fs::remove(place);
  fs::create_directory(place);  // what is left where a disk was mounted
  EXPECT_FALSE(etcd_.has_data().ok());
  EXPECT_FALSE(etcd_.write_record(Record{}).ok());
  EtcdStart first;
  first.fresh = true;
  EXPECT_FALSE(loop_.run(etcd_.start(first)).ok());
  EXPECT_TRUE(fs::is_empty(place));
  fs::remove(place);
  fs::create_symlink(disk, place);
  ASSERT_TRUE(loop_.run(etcd_.start(first)).ok());
  EXPECT_TRUE(*etcd_.has_data());
  fs::remove_all(disk);
}

TEST_F(LocalEtcdTest, StartsAgainWhereNothingCanBeWritten) {
  EtcdStart first;
  first.fresh = true;
  ASSERT_TRUE(loop_.run(etcd_.start(first)).ok());
  ASSERT_TRUE(loop_.run(etcd_.start(EtcdStart{})).ok());
  const std::string temporary = NodePaths(root_).etcd_config + ".tmp" + std::to_string(getpid());
  std::filesystem::create_directory(temporary);  // in the way of the next file
  EXPECT_FALSE(loop_.run(etcd_.start(first)).ok());
  EXPECT_TRUE(loop_.run(etcd_.start(EtcdStart{})).ok());
}

TEST_F(LocalEtcdTest, WhatCannotBeReadIsNotAbsent) {
  namespace fs = std::filesystem;
  const std::string place = NodePaths(root_).etcd;
  EXPECT_FALSE(*etcd_.has_data());
  EXPECT_EQ(*etcd_.record(), std::nullopt);
  fs::create_directories(place + "/data/member");
  fs::create_symlink("wal", place + "/data/member/wal");  // leads to itself, and to an error
  EXPECT_FALSE(etcd_.has_data().ok());
  std::ofstream(place + "/terrace.json") << "{";
  ASSERT_FALSE(etcd_.record().ok());
  EXPECT_NE(etcd_.record().error().message.find("terrace.json: the record of etcd's data cannot be read"),
            std::string::npos);
}

}  // namespace
}  // namespace terrace::node
