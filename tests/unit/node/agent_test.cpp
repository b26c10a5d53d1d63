// The agent beside effects that answer at once, each as the test wants it.
#include "node/etcd/agent.h"

#include <gtest/gtest.h>

#include "node/etcd/documents.h"
#include "node/runtime/journal.h"
#include "records/catalog.h"

namespace terrace::node {
namespace {

constexpr Duration kSecond = std::chrono::seconds(1);

// Three members, of which this node's leads.
class World final : public EtcdCluster,
                    public EtcdProcess,
                    public DurableStore,
                    public ObjectCache,
                    public ClusterGroups,
                    public Termination,
                    public Backups {
 public:
  explicit World(VirtualClock& clock) : clock_(clock) {
    marker.token = "t";
    marker.cluster_id = 1;
    record_->instance = "i-1";
    record_->token = "t";
    record_->cluster_id = 1;
    record_->member_id = 1;
    cluster.cluster_id = 1;
    group.desired = 3;
    for (uint64_t id = 1; id <= 3; ++id) {
      const std::string name = "i-" + std::to_string(id);
      const std::string address = "10.0.0." + std::to_string(id);
      cluster.members.push_back({id, name, address, false, false});
      group.instances.push_back({name, address, "InService"});
    }
  }

  // Without its data, and without the member that had them.
  void lose_disk() {
    data = running_ = false;
    record_.reset();
    cluster.members.erase(cluster.members.begin());
  }

  Task<Result<Cluster>> members(std::string) override {
    if (is_silent) co_return Failure{"connection refused"};
    co_return cluster;
  }
  Task<Result<EtcdStatus>> status(std::string endpoint) override {
    EtcdStatus status;
    status.cluster_id = 1;
    status.leader = leader;
    for (const Member& each : cluster.members)
      if (client_endpoint(each.address) == endpoint) status.member_id = each.id;
    if (status.member_id == 0) co_return Failure{"nobody is there"};
    co_return status;
  }
  Task<Result<uint64_t>> add(std::string, std::string, bool) override {
    ++added;
    co_return uint64_t{4};
  }
  Task<Status<>> promote(std::string, uint64_t member) override {
    std::ranges::find(cluster.members, member, &Member::id)->learner = false;
    co_return Status<>();
  }
  Task<Status<>> move_leader(std::string endpoint, uint64_t member) override {
    const std::string& address = std::ranges::find(cluster.members, leader, &Member::id)->address;
    if (refuses_moves || endpoint != client_endpoint(address)) co_return Failure{"etcdserver: not leader"};
    leader = member;
    co_return Status<>();
  }
  Task<Status<>> remove(std::string, uint64_t member) override {
    std::erase_if(cluster.members, [&](const Member& each) { return each.id == member; });
    has_removed_leader = has_removed_leader || member == leader;
    removed_after = clock_.monotonic() - locked_;
    co_return Status<>();
  }
  Task<Result<std::optional<uint64_t>>> lock(std::string, std::string, std::string, int) override {
    locked_ = clock_.monotonic();
    co_return Result<std::optional<uint64_t>>(std::optional<uint64_t>(7));
  }
  Task<Status<>> unlock(std::string, uint64_t) override { co_return Status<>(); }

  Result<bool> has_data() override { return data; }
  Result<std::optional<Record>> record() override { return record_; }
  Status<> write_record(const Record& record) override {
    if (disk_full) return Failure{"No space left on device"};
    record_ = record;
    return {};
  }
  Task<Status<>> start(EtcdStart) override { co_return Status<>(); }
  Task<void> stop() override {
    running_ = false;
    co_return;
  }
  Task<bool> running() override { co_return running_; }
  bool serves_privately() override { return false; }
  Task<Status<>> put_aside() override { co_return Status<>(); }
  Task<Status<>> restore(Record, std::string) override {
    restored = true;
    co_return Status<>();
  }

  Task<Result<std::optional<StoredObject>>> get(std::string key, size_t) override {
    if (reports.contains(key) && reports[key].empty()) co_return Failure{"SlowDown"};
    if (key == kEtcdReport.key) co_return std::optional<StoredObject>(leaders_report());
    if (key == kMarker.key && !has_marker) co_return Result<std::optional<StoredObject>>(std::nullopt);
    const StoredObject object{reports.contains(key) ? reports[key] : to_text(marker), "etag"};
    co_return Result<std::optional<StoredObject>>(std::optional<StoredObject>(object));
  }
  Task<Status<>> put(std::string key, std::string content) override {
    if (key.starts_with(kMemberReport.prefix())) reports[key] = content;
    co_return Status<>();
  }
  Task<Result<bool>> put_if_absent(std::string, std::string) override { co_return true; }
  Task<Result<bool>> put_if_match(std::string, std::string, std::string) override { co_return true; }
  Task<Result<std::vector<std::string>>> list_keys(std::string) override {
    std::vector<std::string> keys;
    for (const auto& [key, text] : reports) keys.push_back(key);
    co_return keys;
  }

  Task<Result<std::optional<StoredObject>>> get_cached(std::string, size_t) override {
    co_return std::optional<StoredObject>(StoredObject{to_text(cached_marker.value_or(marker)), "etag"});
  }

  Task<Listed> list(Duration) override {
    auto listing = std::make_shared<GroupListing>(GroupListing{clock_.monotonic(), {{"etcd", group}}});
    if (on_look) on_look();
    co_return Listed(std::shared_ptr<const GroupListing>(listing));
  }
  Task<std::set<std::string>> terminated(std::set<std::string>) override { co_return std::set<std::string>(); }
  Task<Result<bool>> is_announced() override { co_return is_terminating; }
  Task<Status<>> extend() override {
    ++extensions;
    co_return Failure{"AccessDenied"};
  }
  Task<Status<>> release() override {
    released = true;
    co_return Status<>();
  }
  Task<Status<>> take(std::string, std::string) override {
    ++snapshots;
    clock_.advance(snapshot_takes);
    co_return Status<>();
  }

  Marker marker;
  std::optional<Marker> cached_marker;
  Cluster cluster;
  GroupView group;
  std::map<std::string, std::string> reports;  // by key; empty where S3 does not hand it out
  bool has_marker = true;
  bool is_silent = false;  // no etcd answers
  bool data = true;
  bool disk_full = false;
  bool restored = false;
  bool is_terminating = false;  // as instance metadata says
  bool released = false;
  Duration report_lags_until{0};  // the leader's report still has this node as a member
  uint64_t leader = 1;
  bool refuses_moves = false;
  bool has_removed_leader = false;
  int added = 0;
  int extensions = 0;
  std::function<void()> on_look;  // runs in the middle of each
  Duration snapshot_takes{0};
  int snapshots = 0;
  std::optional<Duration> removed_after;  // since the lock was taken

 private:
  StoredObject leaders_report() const {
    ClusterReport report;
    for (const Member& each : cluster.members) report.members.push_back({each, {}});
    if (clock_.monotonic() < report_lags_until) report.members.push_back({{1, "i-1", "10.0.0.1", false, true}, {}});
    return {to_text(report), "etag"};
  }

  VirtualClock& clock_;
  std::optional<Record> record_ = Record{};
  Duration locked_{0};
  bool running_ = true;
};

class EtcdAgentTest : public testing::Test {
 protected:
  // Terminates this node, and returns after how long it has completed its lifecycle hook.
  Duration time_to_leave(Duration report_lag) {
    const Duration start = clock_.monotonic();
    world_.report_lags_until = start + report_lag;
    world_.group.instances.front().lifecycle = "Terminating:Wait";
    for (int step = 0; step < 10 && !world_.released; ++step) loop_.run(agent_.step());
    EXPECT_TRUE(world_.released);
    return clock_.monotonic() - start;
  }

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  SeededRandom random_{1};
  Journal log_{clock_, "test"};
  World world_{clock_};
  EtcdAgent agent_{AgentEffects{loop_, clock_, random_, world_, world_, world_, world_, world_, world_, world_, log_},
                   Policy{}, Identity{"i-1", "10.0.0.1"}};
};

TEST_F(EtcdAgentTest, ShowsWhatItSawUntilItHasLookedAgain) {
  loop_.run(agent_.step());
  ASSERT_TRUE(agent_.view().running && agent_.view().cluster);
  int looks = 0;
  world_.on_look = [&] {
    ++looks;
    EXPECT_TRUE(agent_.view().running && agent_.view().cluster);
  };
  loop_.run(agent_.step());
  EXPECT_EQ(looks, 1);
}

// With a large database a snapshot takes longer than the lock lasts, and than the group may go unlisted.
TEST_F(EtcdAgentTest, GoesOnAfterARoundThatThrew) {
  int looks = 0;
  world_.on_look = [&] {
    if (++looks < 3) throw std::runtime_error("type must be string");
    agent_.end();
  };
  loop_.run(agent_.run());
  EXPECT_EQ(looks, 3);
  EXPECT_EQ(agent_.error(), "");
}

// Its own cluster is asked for, whatever the marker names.
TEST_F(EtcdAgentTest, KeepsItsDataWhereTheMarkerIsAnotherClusters) {
  world_.marker.token = "another";
  world_.marker.cluster_id = 99;
  world_.marker.generation = 5;
  const Action action = loop_.run(agent_.step());
  EXPECT_EQ(action.kind, Action::Kind::kReport);
  const Action next = loop_.run(agent_.step());
  EXPECT_EQ(next.kind, Action::Kind::kWait);
  EXPECT_NE(next.why.find("a different cluster than this node's data: delete that object"), std::string::npos)
      << next.why;
}

TEST_F(EtcdAgentTest, ChangesNothingUnderALockThatASnapshotHasOutlasted) {
  world_.group.instances.pop_back();
  world_.snapshot_takes = 40 * kSecond;
  for (int step = 0; step < 60 && !world_.removed_after; ++step) {
    loop_.run(agent_.step());
    clock_.advance(5 * kSecond);
  }
  ASSERT_TRUE(world_.removed_after) << "the member of an instance that is gone stays";
  EXPECT_LT(*world_.removed_after, 15 * kSecond);
  EXPECT_EQ(world_.snapshots, 1);
}

// AWS may take its time to answer, and the lock does not wait for it.
TEST_F(EtcdAgentTest, ChangesNothingUnderALockThatALookHasOutlasted) {
  world_.group.instances.front().lifecycle = "Terminating:Wait";  // this node leaves
  int looks = 0;
  world_.on_look = [&] {
    if (++looks == 2) clock_.advance(50 * kSecond);
  };
  loop_.run(agent_.step());
  EXPECT_EQ(looks, 2);
  EXPECT_FALSE(world_.removed_after);
  loop_.run(agent_.step());
  EXPECT_TRUE(world_.removed_after);
}

TEST_F(EtcdAgentTest, NeverActsOnACachedMarker) {
  for (int step = 0; step < 2; ++step) loop_.run(agent_.step());
  world_.cached_marker = Marker{Marker::Kind::kRestore, "", 9, 0, "", "snapshot", "cancelled", ""};
  EXPECT_EQ(loop_.run(agent_.step()).reason, Reason::kSteady);
}

TEST_F(EtcdAgentTest, AnUnlistedInstanceLearnsOfItsTerminationFromMetadata) {
  world_.group.instances.erase(world_.group.instances.begin());
  loop_.run(agent_.step());
  EXPECT_FALSE(agent_.view().terminating);
  world_.is_terminating = true;
  EXPECT_EQ(loop_.run(agent_.step()), (Action{Action::Kind::kRemove, "", 1}));
}

TEST_F(EtcdAgentTest, ALeaderHandsOverToAMemberThatStaysBeforeItLeaves) {
  world_.group.instances[0].lifecycle = world_.group.instances[1].lifecycle = "Terminating:Wait";
  for (int step = 0; step < 3; ++step) loop_.run(agent_.step());
  EXPECT_TRUE(world_.removed_after);
  EXPECT_FALSE(world_.has_removed_leader);
  EXPECT_EQ(world_.leader, 3U);
}

TEST_F(EtcdAgentTest, ALeaderThatCannotHandOverStillLeaves) {
  world_.group.instances[0].lifecycle = "Terminating:Wait";
  world_.refuses_moves = true;
  for (int step = 0; step < 3; ++step) loop_.run(agent_.step());
  EXPECT_TRUE(world_.has_removed_leader);
}

TEST_F(EtcdAgentTest, AnInstanceOutlastsTheLastReportThatHasItsMember) {
  EXPECT_EQ(time_to_leave(8 * kSecond), 8 * kSecond);
}

TEST_F(EtcdAgentTest, AReportThatIsNeverRewrittenDoesNotHoldAnInstance) {
  EXPECT_LE(time_to_leave(3600 * kSecond), 30 * kSecond);
}

TEST_F(EtcdAgentTest, NoReportIsAwaitedWhenAllMembersLeave) {
  world_.group.desired = 0;
  EXPECT_EQ(time_to_leave(3600 * kSecond), Duration{0});
}

TEST_F(EtcdAgentTest, ANewVoterLeavesTheLeadershipWhereItIs) {
  world_.cluster.members[0].learner = true;
  world_.leader = 2;
  for (int step = 0; step < 4; ++step) loop_.run(agent_.step());
  EXPECT_FALSE(world_.cluster.members[0].learner);
  EXPECT_EQ(world_.leader, 2U);
}

TEST_F(EtcdAgentTest, SavesItsDataInTimeIfItMayNotExtendItsHook) {
  world_.cluster.members.resize(1);
  world_.group.instances.front().lifecycle = "Terminating:Wait";
  for (int second = 0; second <= 240; ++second) {
    EXPECT_EQ(world_.snapshots, 0);
    loop_.run(agent_.step());
    clock_.advance(kSecond);
  }
  EXPECT_EQ(world_.snapshots, 1);
  EXPECT_EQ(world_.extensions, 7);
}

TEST_F(EtcdAgentTest, IsNotAddedWhereItsDiskTakesNoRecord) {
  world_.lose_disk();
  world_.disk_full = true;
  for (int step = 0; step < 5; ++step) loop_.run(agent_.step());
  EXPECT_EQ(world_.added, 0);
  EXPECT_EQ(agent_.error(), "No space left on device");
  world_.disk_full = false;
  loop_.run(agent_.step());
  EXPECT_EQ(world_.added, 1);
}

TEST_F(EtcdAgentTest, RestoresWhateverOldReportsSay) {
  world_.lose_disk();
  world_.is_silent = true;
  world_.marker.kind = Marker::Kind::kRestore;
  world_.marker.restore = "r1";
  world_.reports[kMemberReport.of("i-0").key] = "";
  for (int step = 0; step < 3; ++step) loop_.run(agent_.step());
  EXPECT_TRUE(world_.restored);
}

// As the operator does to begin with nothing.
TEST_F(EtcdAgentTest, ReportsAgainWhenItsReportWasRemoved) {
  world_.lose_disk();
  world_.has_marker = false;
  loop_.run(agent_.step());
  EXPECT_EQ(world_.reports.count(kMemberReport.of("i-1").key), 1U);
  world_.reports.clear();
  for (int step = 0; step < 2; ++step) loop_.run(agent_.step());
  EXPECT_EQ(world_.reports.count(kMemberReport.of("i-1").key), 1U);
}

TEST_F(EtcdAgentTest, AReportThatCannotBeReadMayTellOfData) {
  world_.lose_disk();
  world_.has_marker = false;
  world_.group.desired = 1;
  world_.group.instances.resize(1);
  world_.reports[kMemberReport.of("i-0").key] = "{\"version\": 2}";
  for (int step = 0; step < 3; ++step) loop_.run(agent_.step());
  EXPECT_EQ(agent_.action().kind, Action::Kind::kWait);
  world_.reports.erase(kMemberReport.of("i-0").key);
  for (int step = 0; step < 3; ++step) loop_.run(agent_.step());
  EXPECT_EQ(agent_.action().kind, Action::Kind::kSeed);
}

}  // namespace
}  // namespace terrace::node
