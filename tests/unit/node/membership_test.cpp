// The decision table of docs/internals/node-design.md, a row a test; the simulation judges what follows from them
// together.
#include "node/etcd/membership.h"

#include <gtest/gtest.h>

#include "node/etcd/documents.h"

namespace terrace::node {
namespace {

using ActionKind = Action::Kind;

constexpr uint64_t kCluster = 0xc1;

Marker formed() {
  Marker marker;
  marker.token = "t1";
  marker.cluster_id = kCluster;
  marker.seed = "i-1";
  return marker;
}

Member voter(uint64_t id, const std::string& name, const std::string& address, bool healthy = true) {
  return Member{id, name, address, false, healthy};
}

// i-2 at .2, in a whole group of three, with a store that answers and knows of everybody.
View node_two() {
  View view;
  view.me = "i-2";
  view.address = "10.0.0.2";
  view.now = std::chrono::minutes(10);
  view.store_answers = true;
  view.group = GroupView{
      3, {{"i-1", "10.0.0.1", "InService"}, {"i-2", "10.0.0.2", "InService"}, {"i-3", "10.0.0.3", "InService"}}};
  view.reports = {{"i-1", "10.0.0.1", false, ""}, {"i-2", "10.0.0.2", false, ""}, {"i-3", "10.0.0.3", false, ""}};
  for (Report& each : view.reports) each.named = true;
  return view;
}

View with_data(View view) {
  view.has_data = true;
  Record record;
  record.instance = view.me;
  record.token = "t1";
  record.cluster_id = kCluster;
  record.member_id = 2;
  view.record = record;
  view.reports[1] = report_of(view);
  return view;
}

View member_two() {
  View view = with_data(node_two());
  view.marker = formed();
  view.running = view.answers = true;
  view.cluster = Cluster{kCluster,
                         "10.0.0.2:2379",
                         {voter(1, "i-1", "10.0.0.1"), voter(2, "i-2", "10.0.0.2"), voter(3, "i-3", "10.0.0.3")}};
  return view;
}

Action decided(const View& view) {
  return decide(Policy{}, view);
}

TEST(Membership, ReportsBeforeAnythingElse) {
  View view = node_two();
  view.reports.erase(view.reports.begin() + 1);
  EXPECT_EQ(decided(view).kind, ActionKind::kReport);
}

TEST(Membership, TheFirstOfTheWholeGroupSeeds) {
  View view = node_two();
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  view.me = "i-1";
  view.address = "10.0.0.1";
  EXPECT_EQ(decided(view).kind, ActionKind::kSeed);
}

TEST(Membership, LeavesTheSwarmFirst) {
  View view = member_two();
  view.terminating = view.in_swarm = true;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  view.terminating_for = Policy{}.swarm_patience;
  EXPECT_EQ(decided(view).kind, ActionKind::kRemove) << "it does not wait for ever";
  view.terminating_for = Duration{0};
  view.in_swarm = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kRemove);
}

TEST(Membership, WaitsForALateInstanceAndForItsReport) {
  View view = node_two();
  view.me = "i-1";
  view.address = "10.0.0.1";
  view.group->instances.pop_back();
  EXPECT_EQ(decided(view), (Action{ActionKind::kWait, "", 0}));
  EXPECT_EQ(decided(view).why, "2 of 3 instances are running");
  view = node_two();
  view.me = "i-1";
  view.address = "10.0.0.1";
  view.reports.pop_back();
  EXPECT_EQ(decided(view).why, "i-3 has not reported");
}

TEST(Membership, NobodySeedsWhereSomebodyEverHadData) {
  View view = node_two();
  view.me = "i-1";
  view.address = "10.0.0.1";
  view.reports.push_back({"i-0", "10.0.0.9", true, "t0"});
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
}

TEST(Membership, ASeedServesPrivatelyUntilTheMarkerNamesIt) {
  View view = with_data(node_two());
  view.record->phase = Phase::kSeeding;
  view.reports[1] = report_of(view);
  EXPECT_EQ(decided(view).kind, ActionKind::kStartPrivately);
  view.running = view.serves_privately = view.answers = true;
  EXPECT_EQ(decided(view).kind, ActionKind::kCommit);
  view.marker = formed();
  view.reports[1] = report_of(view);
  EXPECT_EQ(decided(view).kind, ActionKind::kConfirm);
  view.marker->token = "t2";
  view.reports[1] = report_of(view);
  EXPECT_EQ(decided(view).kind, ActionKind::kStop);
  view.running = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kPutAside);
}

// Cut off right after that, it serves all the same: should the marker be lost, too, its report keeps the others from
// seeding.
TEST(Membership, ASeedTellsOfItsDataBeforeItServes) {
  View view = with_data(node_two());
  view.record->phase = Phase::kSeeding;
  view.reports[1] = report_of(view);
  EXPECT_FALSE(view.reports[1].has_data);
  view.marker = formed();
  EXPECT_EQ(decided(view).kind, ActionKind::kReport);
  view.reports[1] = report_of(view);
  EXPECT_TRUE(view.reports[1].has_data);
  EXPECT_EQ(decided(view).kind, ActionKind::kConfirm);
}

// Its cluster would be without any data, and nobody else may begin one.
TEST(Membership, ASeedThatIsToGoLeavesNoMarkerWithoutACluster) {
  View view = with_data(node_two());
  view.record->phase = Phase::kSeeding;
  view.reports[1] = report_of(view);
  view.terminating = true;
  view.marker = formed();
  EXPECT_EQ(decided(view).kind, ActionKind::kReport);
  view.reports[1] = report_of(view);
  EXPECT_EQ(decided(view).kind, ActionKind::kConfirm);
  view.marker.reset();
  view.store_answers = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  view.terminating_for = Policy{}.leave_timeout;
  EXPECT_EQ(decided(view).kind, ActionKind::kRelease);
  view.terminating_for = Duration{0};
  view.record->cluster_id = 0;  // it never tried to write the marker
  EXPECT_EQ(decided(view).kind, ActionKind::kRelease);
}

TEST(Membership, ASeedGivesUpWhereAnotherClusterHasLostItsMarker) {
  View view = with_data(node_two());
  view.record->phase = Phase::kSeeding;
  view.reports[1] = report_of(view);
  view.reports[0].has_data = true;
  EXPECT_EQ(decided(view).kind, ActionKind::kPutAside);
}

TEST(Membership, JoinsAsALearnerAndIsPromoted) {
  View view = node_two();
  view.marker = formed();
  view.cluster = Cluster{kCluster, "10.0.0.1:2379", {voter(1, "i-1", "10.0.0.1")}};
  EXPECT_EQ(decided(view).kind, ActionKind::kAddMe);
  view.cluster->members.push_back(Member{2, "", "10.0.0.2", true, false});
  View added = with_data(view);
  added.has_data = false;
  EXPECT_EQ(decided(added).kind, ActionKind::kJoin);
  View learner = with_data(view);
  learner.running = learner.answers = true;
  EXPECT_EQ(decided(learner).kind, ActionKind::kPromoteMe);
}

TEST(Membership, ALearnerOfAnotherNodeComesFirst) {
  View view = node_two();
  view.marker = formed();
  view.cluster = Cluster{kCluster, "", {voter(1, "i-1", "10.0.0.1"), Member{3, "i-3", "10.0.0.3", true, true}}};
  EXPECT_EQ(decided(view).why, "another learner must be promoted first: i-3");
}

TEST(Membership, WithoutAQuorumItStartsAndWaits) {
  View view = member_two();
  view.cluster.reset();
  view.running = view.answers = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kStart);
  view.running = true;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
}

TEST(Membership, WithoutAQuorumAndWithoutDataTheOperatorIsAwaited) {
  View view = node_two();
  view.marker = formed();
  EXPECT_EQ(decided(view).why, "waiting for the cluster to respond");
  view.no_quorum_for = Policy{}.quorum_patience;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  EXPECT_NE(decided(view).why.find("terrace etcd restore"), std::string::npos);
  view.saw_forming = true;
  EXPECT_EQ(decided(view).why, "waiting for the cluster to respond");
  view.no_quorum_for = Policy{}.forming_patience;
  EXPECT_NE(decided(view).why.find("terrace etcd restore"), std::string::npos);
}

TEST(Membership, AClusterOfAnotherIdIsNotBelieved) {
  View view = node_two();
  view.marker = formed();
  view.cluster = Cluster{kCluster + 1, "10.0.0.1:2379", {voter(1, "i-1", "10.0.0.1")}};
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
}

TEST(Membership, AWipedMemberRemovesItselfUnlessThatCostsTheQuorum) {
  View view = member_two();
  view.has_data = view.running = view.answers = false;
  view.record.reset();
  view.reports[1] = report_of(view);
  view.cluster->members[1].healthy = false;
  EXPECT_EQ(decided(view), (Action{ActionKind::kRemove, "", 2}));
  view.cluster->members[2].healthy = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
}

TEST(Membership, TheFormerOwnerOfThisAddressIsRemoved) {
  View view = node_two();
  view.marker = formed();
  view.cluster = Cluster{
      kCluster, "", {voter(1, "i-1", "10.0.0.1"), voter(7, "i-7", "10.0.0.2", false), voter(3, "i-3", "10.0.0.3")}};
  EXPECT_EQ(decided(view), (Action{ActionKind::kRemove, "", 7}));
}

TEST(Membership, ADeadMemberGoesOnlyWhenItsInstanceIsGone) {
  View view = member_two();
  view.cluster->members[2].healthy = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  view.gone = {"i-3"};
  EXPECT_EQ(decided(view), (Action{ActionKind::kRemove, "", 3}));
}

TEST(Membership, WaitsForADiskThatIsAway) {
  View view = member_two();
  view.disk_fault = "Input/output error";
  view.has_data = view.running = view.answers = false;
  view.record.reset();
  EXPECT_EQ(decided(view).why, "etcd's data cannot be read: Input/output error");
  view.terminating = true;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  view.terminating_for = Policy{}.leave_timeout;
  EXPECT_EQ(decided(view).kind, ActionKind::kRelease);
}

TEST(Membership, LeavesBeforeItGoesAndNotBelowQuorum) {
  View view = member_two();
  view.terminating = true;
  EXPECT_EQ(decided(view), (Action{ActionKind::kRemove, "", 2}));
  view.cluster->members[0].healthy = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  view.terminating_for = Policy{}.leave_timeout;
  EXPECT_EQ(decided(view).kind, ActionKind::kStop);
  view.running = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kRelease);
}

TEST(Membership, WhoAloneHasTheDataGoesWhenAnotherHasThemOrInASnapshot) {
  View view = member_two();
  view.cluster->members.erase(view.cluster->members.begin());
  view.cluster->members.back().learner = true;
  view.terminating = true;
  EXPECT_EQ(decided(view).why, "only this node has the data, and is waiting for another member to copy it");
  view.cluster->members.back().learner = false;
  EXPECT_EQ(decided(view), (Action{ActionKind::kRemove, "", 2}));
  view.cluster->members.pop_back();
  view.group->desired = 0;  // nobody will come
  EXPECT_EQ(decided(view).kind, ActionKind::kSave);
  view.group->desired = 3;
  view.terminating_for = Policy{}.leave_timeout;
  EXPECT_EQ(decided(view).kind, ActionKind::kSave);
  view.saved = true;
  EXPECT_EQ(decided(view).kind, ActionKind::kStop);
  view.running = false;
  view.cluster.reset();
  EXPECT_EQ(decided(view).kind, ActionKind::kRelease);
}

TEST(Membership, TheOnlyMemberExtendsItsHookWhileASuccessorStarts) {
  const Policy policy;
  View view = member_two();
  view.cluster->members = {voter(2, "i-2", "10.0.0.2")};
  view.terminating = true;
  view.terminating_for = policy.extend_interval;
  EXPECT_EQ(decided(view).kind, ActionKind::kExtend);
  view.extend_tried_after = view.terminating_for;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  view.terminating_for = policy.leave_timeout;
  EXPECT_EQ(decided(view).kind, ActionKind::kSave) << "an attempt that failed gains no time";
  view.extended_after = view.extend_tried_after;
  EXPECT_EQ(decided(view).kind, ActionKind::kExtend);
  View alone = view;
  for (Instance& each : alone.group->instances) each.lifecycle = "Terminating:Wait";
  EXPECT_EQ(decided(alone).kind, ActionKind::kWait);
  view.terminating_for = policy.extend_limit;
  view.extended_after = policy.extend_limit - policy.extend_interval;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
}

TEST(Membership, ATerminatedMemberGoesAtOnceUnlessThatCostsTheQuorum) {
  View view = member_two();
  view.cluster->members[2].healthy = false;
  view.terminated = {"i-3"};
  EXPECT_EQ(decided(view), (Action{ActionKind::kRemove, "", 3}));
  view.cluster->members[0].healthy = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
}

TEST(Membership, AnySignOfChangeEndsIdling) {
  const auto is_idle_after = [](void (*change)(View&)) {
    View view = member_two();
    change(view);
    return is_idle(Policy{}, view, decided(view));
  };
  EXPECT_TRUE(is_idle_after([](View&) {}));
  EXPECT_FALSE(is_idle_after([](View& view) { view.cluster->members[0].healthy = false; }));
  EXPECT_FALSE(is_idle_after([](View& view) { view.is_missing_one = true; }));
  EXPECT_FALSE(is_idle_after([](View& view) { view.may_be_terminating = true; }));
  EXPECT_FALSE(is_idle_after([](View& view) { view.store_answers = false; }));
  EXPECT_FALSE(is_idle_after([](View& view) { view.group.reset(); }));
  EXPECT_FALSE(is_idle_after([](View& view) { view.marker.reset(); }));
  EXPECT_FALSE(is_idle_after([](View& view) { view.cluster.reset(); }));
}

TEST(Membership, ADetachedInstanceDoesNotJoin) {
  View view = node_two();
  view.marker = formed();
  view.cluster = Cluster{kCluster, "10.0.0.1:2379", {voter(1, "i-1", "10.0.0.1")}};
  view.group->instances.erase(view.group->instances.begin() + 1);
  EXPECT_EQ(decided(view).why, "the group does not list this instance");
}

TEST(Membership, ARestoreMovesOldDataAwayAndIsMadeByTheFirst) {
  View view = member_two();
  view.marker->kind = Marker::Kind::kRestore;
  view.marker->generation = 2;
  view.marker->snapshot = "etcd/snapshots/1.db";
  view.marker->restore = "r1";
  EXPECT_EQ(decided(view).kind, ActionKind::kReport);
  view.reports[1] = report_of(view);
  EXPECT_EQ(decided(view).kind, ActionKind::kStop);
  view.running = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kPutAside);
  view.has_data = false;
  view.record.reset();
  view.reports[1] = report_of(view);
  EXPECT_EQ(decided(view).why, "i-1 is bootstrapping the cluster");
  view.restore_for = Policy{}.restore_notice;
  EXPECT_EQ(decided(view).kind, ActionKind::kRestoreData) << "i-1 has not seen the request";
  view.reports[0].restore = "r1";
  EXPECT_EQ(decided(view).why, "i-1 is bootstrapping the cluster");
  view.restore_for = Policy{}.restore_patience;  // it cannot
  EXPECT_EQ(decided(view).kind, ActionKind::kRestoreData);
  view.restore_for = Duration{0};
  view.reports[0].instance = "i-9";
  EXPECT_EQ(decided(view).kind, ActionKind::kRestoreData);
}

TEST(Membership, AnOlderMarkerDoesNotTakeNewerData) {
  View view = member_two();
  view.record->generation = 3;
  view.record->token = "t3";
  view.reports[1] = report_of(view);
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
}

// Of another region, of a wrong bucket, or an old version that somebody has put back.
TEST(Membership, AMarkerOfAnotherClusterMovesNoData) {
  for (const uint64_t generation : {1, 9}) {
    View view = member_two();
    view.marker->token = "another";
    view.marker->cluster_id = kCluster + 1;
    view.marker->generation = generation;
    EXPECT_EQ(decided(view).kind, ActionKind::kWait);
    EXPECT_NE(decided(view).why.find("delete that object"), std::string::npos) << decided(view).why;
    view.running = view.answers = false;
    EXPECT_EQ(decided(view).kind, ActionKind::kStart) << "its cluster has a quorum without it";
    view.cluster.reset();
    EXPECT_EQ(decided(view).kind, ActionKind::kWait);
    view.running = true;
    EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  }
}

TEST(Membership, WhoWasAwayDuringARestoreGoesOverToItsCluster) {
  View view = member_two();
  view.marker->token = "restored";
  view.marker->cluster_id = kCluster + 1;
  view.marked_cluster_answers = true;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait) << "that marker is no newer than these data";
  view.marker->generation = 2;
  EXPECT_EQ(decided(view).kind, ActionKind::kStop);
  view.running = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kPutAside);
}

TEST(Membership, ARestoreThatIsOverIsNotMadeAgain) {
  View view = member_two();
  view.marker->kind = Marker::Kind::kRestore;  // an old version of the object
  view.marker->snapshot = "etcd/snapshots/1.db";
  view.marker->restore = "r1";
  view.reports[1] = report_of(view);
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  EXPECT_NE(decided(view).why.find("delete that object"), std::string::npos) << decided(view).why;
  View other = node_two();  // an instance that has just been launched
  other.marker = view.marker;
  other.reports[0] = Report{"i-1", "10.0.0.1", true, "t1", 1};
  other.reports[1] = report_of(other);
  other.reports.pop_back();
  EXPECT_EQ(decided(other).kind, ActionKind::kWait);
  EXPECT_NE(decided(other).why.find("i-1 has newer data"), std::string::npos) << decided(other).why;
}

TEST(Membership, ALostMarkerIsWrittenAgainWhereTheClusterAnswers) {
  View view = member_two();
  view.marker.reset();
  EXPECT_EQ(decided(view).kind, ActionKind::kRewriteMarker);
  view.cluster.reset();
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
}

TEST(Membership, WithoutTheStoreAMemberStartsAndNobodyBegins) {
  View view = node_two();
  view.me = "i-1";
  view.store_answers = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  view = with_data(node_two());
  view.store_answers = false;
  EXPECT_EQ(decided(view).kind, ActionKind::kWait);
  view.store_silent_for = Policy{}.store_patience;
  EXPECT_EQ(decided(view).kind, ActionKind::kStart);
}

TEST(Membership, DataOfAnotherInstanceAreMovedAway) {
  View view = with_data(node_two());
  view.record->instance = "i-8";
  EXPECT_EQ(decided(view).kind, ActionKind::kPutAside);
}

TEST(Membership, OneMayRebootWhereTheOthersAreAQuorum) {
  std::vector<Member> members = {voter(1, "i-1", "10.0.0.1")};
  EXPECT_TRUE(can_spare_one(members));
  members.push_back(voter(2, "i-2", "10.0.0.2"));  // the third is being replaced
  EXPECT_FALSE(can_spare_one(members));
  members.push_back(voter(3, "i-3", "10.0.0.3"));
  EXPECT_TRUE(can_spare_one(members));
  members[2].learner = true;
  EXPECT_FALSE(can_spare_one(members));
  members[2] = voter(3, "i-3", "10.0.0.3", false);
  EXPECT_FALSE(can_spare_one(members));
}

TEST(Absences, CountFromListingsThatProveSomething) {
  const Policy policy;
  const GroupView without{3, {{"i-2", "10.0.0.2", "InService"}}};
  const GroupView with{3, {{"i-2", "10.0.0.2", "InService"}, {"i-3", "10.0.0.3", "InService"}}};
  const std::vector<Member> members{voter(2, "i-2", "10.0.0.2"), voter(3, "i-3", "10.0.0.3", false)};
  Absences absences;
  const auto listings = [&](const GroupView& group, const std::string& me, int from, int until) {
    for (int at = from; at <= until; at += 5) absences.observe(group, me, members, policy, std::chrono::seconds(at));
  };
  listings(without, "i-2", 100, 155);
  EXPECT_FALSE(absences.gone("i-3", policy));
  listings(without, "i-2", 160, 160);
  EXPECT_TRUE(absences.gone("i-3", policy));
  EXPECT_FALSE(absences.gone("i-2", policy));
  // One listing that has it, a listing that lacks the one who looks, and a long time without any, begin it anew.
  listings(with, "i-2", 165, 165);
  EXPECT_FALSE(absences.gone("i-3", policy));
  listings(without, "i-4", 170, 300);
  EXPECT_FALSE(absences.gone("i-3", policy));
  listings(without, "i-2", 305, 310);
  listings(without, "i-2", 400, 405);
  EXPECT_FALSE(absences.gone("i-3", policy));
  // Its hook holds back an instance that is dead, too.
  const GroupView dead{3, {{"i-2", "10.0.0.2", "InService"}, {"i-3", "10.0.0.3", "Terminating:Wait"}}};
  listings(dead, "i-2", 500, 560);
  EXPECT_TRUE(absences.gone("i-3", policy));
}

TEST(Documents, ComeBackAsTheyWere) {
  Record record;
  record.instance = "i-1";
  record.token = "t";
  record.cluster_id = 0xffffffffffffffff;
  record.member_id = 1;
  record.phase = Phase::kSeeding;
  record.restore = "r";
  EXPECT_EQ(*parse_record(to_text(record)), record);
  const Report report{"i-1", "10.0.0.1", true, "t"};
  EXPECT_EQ(*from_text<Report>(to_text(report)), report);
  EXPECT_EQ(to_text(*from_text<Marker>(to_text(formed()))), to_text(formed()));
  EXPECT_FALSE(from_text<Marker>("{}").ok());
  EXPECT_FALSE(from_text<Marker>("").ok());
  const std::vector<Member> members = parse_initial_cluster("i-1=https://10.0.0.1:2380,i-2=https://10.0.0.2:2380\n");
  ASSERT_EQ(members.size(), 2u);
  EXPECT_EQ(members[1].name, "i-2");
  EXPECT_EQ(members[1].address, "10.0.0.2");
  EXPECT_EQ(initial_cluster(members), "i-1=https://10.0.0.1:2380,i-2=https://10.0.0.2:2380");
}

}  // namespace
}  // namespace terrace::node
