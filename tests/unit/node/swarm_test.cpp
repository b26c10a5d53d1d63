// Tests each row of the decision table with one view. tests/simulation tests them together.
#include "node/swarm/swarm.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/exporter.h"
#include "node/swarm/departures.h"
#include "node/swarm/docker_swarm.h"
#include "node/swarm/machines.h"
#include "node/swarm/swarm_documents.h"

namespace terrace::node {
namespace {

using Kind = SwarmStep::Kind;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr Duration kMinute = std::chrono::seconds(60);

SwarmPeer peer(int number, const std::string& role, bool manager) {
  const std::string id = std::to_string(number);
  return SwarmPeer{{SwarmMembership{{"s", 3}, "n" + id, manager}, Leaving::kNo},
                   "i-" + id,
                   "10.0.0." + id,
                   role,
                   "a",
                   Contact::kDirect};
}

SwarmEntry entry(int number, bool manager) {
  const std::string id = std::to_string(number);
  SwarmEntry made;
  made.id = "n" + id;
  made.address = "10.0.0." + id;
  made.labels = {{"instance", "i-" + id}, {"role", manager ? "etcd" : "worker"}, {"zone", "a"}};
  made.drained = made.promoted = made.manager = manager;
  made.ready = true;
  made.reachable = manager;
  return made;
}

// Three managers and a worker; this node's engine leads.
SwarmView settled() {
  SwarmView view;
  view.me = "i-1";
  view.address = "10.0.0.1";
  view.is_etcd = view.docker_responds = view.etcd_responds = view.is_confirmed = true;
  view.record = SwarmRecord{"s", 3};
  view.state = SwarmState{"s", 3, "", "token", {{"i-1", "10.0.0.1"}, {"i-2", "10.0.0.2"}, {"i-3", "10.0.0.3"}}, {}};
  view.engine.state = Engine::State::kActive;
  view.engine.node = "n1";
  view.engine.manager = view.engine.has_leader = true;
  view.engine.swarm = "s";
  view.engine.token = "token";
  for (int i = 1; i <= 4; ++i) {
    view.peers.push_back(peer(i, i < 4 ? "etcd" : "worker", i < 4));
    view.engine.entries.push_back(entry(i, i < 4));
  }
  view.engine.entries[0].leader = true;
  return view;
}

// The view of a worker in that swarm.
SwarmView worker() {
  SwarmView view = settled();
  view.me = "i-4";
  view.address = "10.0.0.4";
  view.is_etcd = false;
  view.peers.clear();
  view.engine = Engine{Engine::State::kActive, "n4", false, {"10.0.0.1"}, false, "", "", {}, {}};
  return view;
}

SwarmView without_leader() {
  SwarmView view = settled();
  view.engine.has_leader = false;
  view.engine.entries.clear();
  return view;
}

void leave_swarm(SwarmView* view) {
  view->engine = Engine{};
  view->record.reset();
}

Kind step(const SwarmView& view) {
  return decide(SwarmPolicy{}, view).kind;
}

TEST(Swarm, AHealthySwarmNeedsNoChange) {
  EXPECT_EQ(step(settled()), Kind::kReconcile);
  EXPECT_EQ(step(worker()), Kind::kWait);
}

TEST(Swarm, DoesNothingWithoutDockerOrEtcd) {
  SwarmView view = worker();
  leave_swarm(&view);
  ASSERT_EQ(step(view), Kind::kJoin);
  view.docker_responds = false;
  EXPECT_EQ(step(view), Kind::kWait);
  view.docker_responds = true;
  view.etcd_responds = false;
  EXPECT_EQ(step(view), Kind::kWait);
}

TEST(Swarm, OneNodeOfEtcdFormsIt) {
  SwarmView view;
  view.me = "i-1";
  view.address = "10.0.0.1";
  view.docker_responds = view.etcd_responds = view.is_confirmed = true;
  view.without_managers = kMinute;
  EXPECT_EQ(step(view), Kind::kWait) << "a worker";
  view.is_etcd = true;
  const SwarmStep begin = decide(SwarmPolicy{}, view);
  EXPECT_EQ(begin.kind, Kind::kWrite);
  EXPECT_EQ(begin.state.forming, "i-1");
  EXPECT_EQ(begin.state.generation, 1U);
  view.state = begin.state;
  EXPECT_EQ(step(view), Kind::kInit);
  view.engine = settled().engine;
  EXPECT_EQ(step(view), Kind::kLeave) << "its engine is in a swarm that it does not know";
  view.record = SwarmRecord{"s", 1};
  const SwarmStep formed = decide(SwarmPolicy{}, view);
  EXPECT_EQ(formed.state, (SwarmState{"s", 1, "", "token", {{"i-1", "10.0.0.1"}}, {}}));
  view.me = "i-2";
  leave_swarm(&view);
  EXPECT_EQ(step(view), Kind::kWait) << "another forms it";
  view.gone = {"i-1"};
  EXPECT_EQ(decide(SwarmPolicy{}, view).state.generation, 2U) << "that one is gone";
}

TEST(Swarm, AnotherSwarmIsLeft) {
  SwarmView view = worker();
  view.record->id = "another";
  EXPECT_EQ(step(view), Kind::kLeave);
  view.record.reset();
  EXPECT_EQ(step(view), Kind::kLeave);
}

TEST(Swarm, AnOutdatedNodeIsDetectedByItsGeneration) {
  SwarmView view = settled();
  view.record->generation = 2;
  EXPECT_EQ(step(view), Kind::kLeave) << "a manager has outdated data";
  view.engine.manager = view.engine.has_leader = false;
  EXPECT_EQ(step(view), Kind::kLeave) << "even if its engine does not report that role";
  view = worker();
  view.record->generation = 2;
  const SwarmStep follow = decide(SwarmPolicy{}, view);
  EXPECT_EQ(follow.kind, Kind::kRecord);
  EXPECT_EQ(follow.record.generation, 3U);
}

TEST(Swarm, OrphanedAndLostNodesRejoin) {
  SwarmView view = worker();
  view.state->orphans = {"i-4"};
  EXPECT_EQ(step(view), Kind::kLeave);
  leave_swarm(&view);
  EXPECT_EQ(step(view), Kind::kWait) << "the leader has to see it first";
  view = worker();
  view.lost = kMinute;
  EXPECT_EQ(step(view), Kind::kLeave);
}

TEST(Swarm, AManagerContinuesAloneIfTheOthersCannotReturn) {
  SwarmView view = without_leader();
  const SwarmStep waits = decide(SwarmPolicy{}, view);
  EXPECT_EQ(waits.kind, Kind::kWait);
  EXPECT_THAT(waits.why, HasSubstr("3 of 3 managers can recover"));
  view.quorum_lost = kMinute;
  const SwarmStep alone = decide(SwarmPolicy{}, view);
  EXPECT_EQ(alone.kind, Kind::kWrite);
  EXPECT_EQ(alone.state.id, "s");
  EXPECT_EQ(alone.state.forming, "i-1");
  EXPECT_EQ(alone.state.generation, 4U) << "before the force, so that a returning manager notices";
  view.state = alone.state;
  EXPECT_EQ(step(view), Kind::kForce);
  view.record->generation = 4;
  EXPECT_EQ(step(view), Kind::kForce) << "it was done, and is not enough";
  view.engine.has_leader = true;
  const SwarmStep done = decide(SwarmPolicy{}, view);
  EXPECT_EQ(done.state.forming, "");
  EXPECT_EQ(done.state.managers.size(), 1U);
}

TEST(Swarm, WithoutAManagersDataANewOneIsFormed) {
  SwarmView view = settled();
  leave_swarm(&view);
  view.no_other_manager = kMinute;
  const SwarmStep form = decide(SwarmPolicy{}, view);
  EXPECT_EQ(form.kind, Kind::kWrite);
  EXPECT_EQ(form.state.id, "");
  EXPECT_EQ(form.state.generation, 4U);
  view.is_etcd = false;
  EXPECT_EQ(step(view), Kind::kJoin) << "workers form none";
}

TEST(Swarm, ManagersRewriteTheStateAfterAnEtcdRestore) {
  SwarmView view = settled();
  view.state->generation = 2;
  view.state->managers = {{"i-0", "10.0.0.9"}};
  const SwarmStep again = decide(SwarmPolicy{}, view);
  EXPECT_EQ(again.state, *settled().state);
  view = worker();
  view.state.reset();
  EXPECT_EQ(step(view), Kind::kWait);
}

TEST(Swarm, EachNewStateKeepsTheOrdersForDisks) {
  SwarmView unformed = settled();
  leave_swarm(&unformed);
  unformed.no_other_manager = kMinute;
  SwarmView formed = settled();
  formed.state->id.clear();
  formed.state->forming = "i-1";
  SwarmView outdated = settled();
  outdated.state->generation = 2;
  for (SwarmView view : {unformed, formed, outdated}) {
    view.state->disks["i-4"] = {1, "vol-a"};
    const SwarmStep next = decide(SwarmPolicy{}, view);
    EXPECT_EQ(next.kind, Kind::kWrite);
    EXPECT_EQ(next.state.disks, view.state->disks) << next.why;
  }
}

TEST(SwarmTimers, AWorkerKeepsItsEntryWhileItsDockerIsStopped) {
  SwarmTimers timers;
  for (Duration now = kMinute; now < 20 * kMinute; now += kMinute / 2) {
    SwarmView view = settled();
    view.peers[3].leaving = Leaving::kDisk;
    view.engine.entries[3].ready = false;
    timers.observe(SwarmPolicy{}, now, &view);
    EXPECT_EQ(step(view), Kind::kReconcile);
  }
}

TEST(Swarm, NoNewSwarmIsFormedWhileAWorkerReportsOne) {
  SwarmView view = settled();
  leave_swarm(&view);
  view.state.reset();
  view.reported_generation = 3;
  view.peers[1].membership.reset();
  view.without_managers = kMinute;
  EXPECT_EQ(step(view), Kind::kWait) << "its managers may still come";
  view.without_managers = 3 * kMinute;
  EXPECT_EQ(decide(SwarmPolicy{}, view).state.generation, 4U);
}

TEST(Swarm, TheLastManagerIsKeptWhenEtcdKnowsOnlyOlderOnes) {
  SwarmView view = without_leader();
  view.engine.managers = {"10.0.0.1", "10.0.0.2", "10.0.0.3"};
  view.state->managers = {{"i-8", "10.0.0.8"}, {"i-9", "10.0.0.9"}};
  EXPECT_EQ(step(view), Kind::kWait) << "they may return";
  view.lost = kMinute;
  EXPECT_EQ(step(view), Kind::kWait) << "their leases may last another minute";
  view.lost = Duration{0};
  view.no_other_manager = kMinute;
  const SwarmStep again = decide(SwarmPolicy{}, view);
  EXPECT_EQ(again.kind, Kind::kWrite);
  EXPECT_EQ(again.state.forming, "") << "whether the others can return is counted first";
  EXPECT_EQ(again.state.managers, settled().state->managers);
}

TEST(Swarm, AKnownLossIsWaitedForOnlyBriefly) {
  SwarmView view = without_leader();
  view.quorum_lost = std::chrono::seconds(20);
  view.peers[1].membership = SwarmMembership{};
  view.peers.erase(view.peers.begin() + 2);
  view.gone = {"i-3"};
  EXPECT_EQ(step(view), Kind::kWait) << "i-3 is only missing from the listing";
  view.terminated = {"i-3"};
  EXPECT_EQ(step(view), Kind::kWrite);
  view.peers[1].contact = Contact::kNone;
  EXPECT_EQ(step(view), Kind::kWait) << "i-2 has not told its status";
}

TEST(Swarm, OnlyDrainingNeedsNoConfirmation) {
  SwarmView view = worker();
  view.is_confirmed = false;
  view.state->id = "another";
  EXPECT_EQ(step(view), Kind::kWait);
  EXPECT_TRUE(decide(SwarmPolicy{}, view).needs_confirmation);
  view = settled();
  view.is_confirmed = false;
  view.peers[3].leaving = Leaving::kSpot;
  view.peers.push_back(peer(5, "worker", false));
  view.engine.entries.push_back(entry(5, false));
  view.engine.entries[4].drained = true;
  EXPECT_THAT(decide(SwarmPolicy{}, view).changed, ElementsAre(testing::Field(&SwarmEntry::id, "n4")));
}

TEST(Swarm, AWorkerNeverFormsOrLeadsASwarm) {
  SwarmView view = worker();
  view.state = SwarmState{"", 4, "i-4", "", {}, {}};
  EXPECT_EQ(step(view), Kind::kWait);
  view = settled();
  view.is_etcd = false;
  EXPECT_EQ(step(view), Kind::kWait);
}

// ---- Timers ----

TEST(SwarmTimers, RestartWithANewStateAndAfterAGap) {
  SwarmTimers memory;
  const SwarmPolicy policy;
  const auto outnumbered_at = [&](int second, uint64_t revision) {
    SwarmView view = without_leader();
    view.gone = {"i-2", "i-3"};
    for (SwarmPeer& each : view.peers)
      if (each.instance != "i-1") each.membership.reset();
    view.revision = revision;
    memory.observe(policy, std::chrono::seconds(second), &view);
    return view.quorum_lost;
  };
  EXPECT_EQ(outnumbered_at(100, 7), Duration{0});
  EXPECT_EQ(outnumbered_at(150, 7), std::chrono::seconds(50));
  EXPECT_EQ(outnumbered_at(155, 8), Duration{0});
  EXPECT_EQ(outnumbered_at(200, 8), std::chrono::seconds(45));
  EXPECT_EQ(outnumbered_at(300, 8), Duration{0});
}

TEST(SwarmTimers, AnUnreachableManagerCanReturn) {
  SwarmView view = without_leader();
  view.peers.resize(1);  // the others are off
  SwarmTimers memory;
  const auto is_quorum_lost = [&] {
    SwarmTimers fresh;
    fresh.observe(SwarmPolicy{}, std::chrono::seconds(0), &view);
    fresh.observe(SwarmPolicy{}, std::chrono::seconds(10), &view);
    return view.quorum_lost > Duration{0};
  };
  EXPECT_FALSE(is_quorum_lost());
  view.gone = {"i-2"};
  EXPECT_FALSE(is_quorum_lost()) << "two of three";
  view.peers.push_back(peer(3, "etcd", false));
  EXPECT_TRUE(is_quorum_lost()) << "the third reports that it is not a manager";
}

TEST(SwarmTimers, AManagerThatIsListedByItsAddressIsLostWithIt) {
  SwarmView view = without_leader();
  view.state->managers = {{"i-1", "10.0.0.1"}, {"10.0.0.2", "10.0.0.2"}};
  view.peers[1].membership = SwarmMembership{};  // a successor
  SwarmTimers timers;
  for (const int second : {0, 10}) timers.observe(SwarmPolicy{}, std::chrono::seconds(second), &view);
  EXPECT_EQ(view.quorum_lost, std::chrono::seconds(10));
}

TEST(SwarmTimers, OneThatEtcdDoesNotListMayBeTheLastManager) {
  const auto observed = [](const std::string& me) {
    SwarmView view = without_leader();
    view.state->managers = {{"i-8", "10.0.0.8"}};
    view.gone = {"i-8"};
    std::erase_if(view.peers, [](const SwarmPeer& each) { return each.instance == "i-2" || each.instance == "i-3"; });
    view.me = me;
    if (me != "i-1") leave_swarm(&view);
    SwarmTimers memory;
    memory.observe(SwarmPolicy{}, std::chrono::seconds(0), &view);
    memory.observe(SwarmPolicy{}, std::chrono::seconds(10), &view);
    return view;
  };
  EXPECT_EQ(observed("i-1").no_other_manager, std::chrono::seconds(10));
  EXPECT_EQ(observed("i-1").lost, Duration{0}) << "it stays";
  EXPECT_EQ(observed("i-5").no_other_manager, Duration{0}) << "others wait for it";
}

// ---- The swarm leader ----

TEST(SwarmLeader, NewNodesAreLabeledAndActivated) {
  SwarmView view = settled();
  view.engine.entries[3].labels.clear();
  view.engine.entries[3].drained = true;
  view.peers[3].membership.reset();
  const SwarmStep step = decide(SwarmPolicy{}, view);
  ASSERT_EQ(step.changed.size(), 1U);
  EXPECT_EQ(step.changed[0].labels, entry(4, false).labels);
  EXPECT_FALSE(step.changed[0].drained);
  view.engine.entries[3].address = "10.9.9.9";
  EXPECT_EQ(decide(SwarmPolicy{}, view).kind, Kind::kReconcile) << "AWS lists no instance there";
}

TEST(SwarmLeader, AnEtcdNodeIsPromotedOnlyAtItsOwnAddress) {
  SwarmView view = settled();
  view.peers.push_back(peer(5, "etcd", false));
  view.peers.back().contact = Contact::kDirect;
  view.peers.back().membership->node = "n6";
  view.engine.entries.push_back(entry(6, false));
  view.engine.entries.back().labels = entry(5, true).labels;
  view.engine.entries.back().drained = true;
  EXPECT_EQ(step(view), Kind::kReconcile);
  view.engine.entries.back().address = "10.0.0.5";
  EXPECT_EQ(step(view), Kind::kWrite);
}

TEST(SwarmLeader, AWorkerThatWasPromotedIsDemotedAndRelabeled) {
  SwarmView view = settled();
  view.engine.entries[3] = entry(4, true);
  for (const size_t leader : {0U, 3U}) {
    for (size_t i = 0; i < 4; ++i) view.engine.entries[i].leader = i == leader;
    const SwarmStep demote = decide(SwarmPolicy{}, view);
    EXPECT_EQ(demote.entry.id, "n4");
    EXPECT_FALSE(demote.entry.promoted);
  }
  view = settled();
  view.engine.entries[3].labels["role"] = "admiral";
  EXPECT_EQ(decide(SwarmPolicy{}, view).changed.at(0).labels.at("role"), "worker");
}

TEST(SwarmLeader, TerminatingWorkersAreReleasedByTheirEntries) {
  SwarmView view = settled();
  view.peers[2].leaving = view.peers[3].leaving = Leaving::kScaleIn;
  view.peers[3].membership.reset();
  const std::vector<Departure> departures = departures_in(view);
  ASSERT_EQ(departures.size(), 1U) << "etcd nodes release themselves";
  EXPECT_THAT(departures[0].entries, ElementsAre("n4"));
}

TEST(SwarmLeader, LeavingNodesAreDrained) {
  SwarmView view = settled();
  view.peers[3].leaving = Leaving::kSpot;
  EXPECT_TRUE(decide(SwarmPolicy{}, view).changed.at(0).drained);
  view.engine.entries[3].drained = true;
  EXPECT_EQ(step(view), Kind::kReconcile);
  view.peers[2].leaving = Leaving::kScaleIn;
  const SwarmStep demote = decide(SwarmPolicy{}, view);
  EXPECT_EQ(demote.entry.id, "n3");
  EXPECT_FALSE(demote.entry.promoted);
  view.engine.entries[1].reachable = false;
  EXPECT_EQ(step(view), Kind::kReconcile) << "the others would lose their quorum";
}

TEST(SwarmLeader, EntriesOfTerminatedNodesAreRemoved) {
  SwarmView view = settled();
  view.dead = {"n4"};
  EXPECT_THAT(decide(SwarmPolicy{}, view).removed, ElementsAre("n4"));
  view.dead = {"n3"};
  const SwarmStep demote = decide(SwarmPolicy{}, view);
  EXPECT_EQ(demote.kind, Kind::kChange) << "a manager is demoted first";
  EXPECT_EQ(demote.entry.id, "n3");
  view.engine.entries[2].manager = false;  // after a forced new cluster it keeps only its role
  EXPECT_EQ(decide(SwarmPolicy{}, view).kind, Kind::kRemove);
}

TEST(SwarmLeader, ANodeOfEtcdIsListedAndThenPromoted) {
  SwarmView view = settled();
  view.engine.entries[2].promoted = view.engine.entries[2].manager = false;
  view.state->managers.erase("i-3");
  const SwarmStep list = decide(SwarmPolicy{}, view);
  EXPECT_EQ(list.kind, Kind::kWrite);
  EXPECT_TRUE(list.state.managers.contains("i-3"));
  view.state = list.state;
  const SwarmStep promote = decide(SwarmPolicy{}, view);
  EXPECT_EQ(promote.kind, Kind::kChange);
  EXPECT_TRUE(promote.entry.promoted);
  SwarmEntry dead = entry(5, true);
  dead.address = "10.0.0.3";
  view.engine.entries.push_back(dead);
  EXPECT_NE(decide(SwarmPolicy{}, view).entry.id, "n3") << "a dead manager had its address";
}

TEST(SwarmLeader, ANodeWhoseEntryIsMissingIsOrphaned) {
  SwarmView view = settled();
  view.engine.entries.pop_back();
  EXPECT_EQ(step(view), Kind::kReconcile);
  view.missing = {"i-4"};
  EXPECT_THAT(decide(SwarmPolicy{}, view).state.orphans, ElementsAre("i-4"));
}

// ---- Size ----

TEST(SwarmSize, NetworksGrowWithThePool) {
  EXPECT_EQ(subnet_bits("10.240.0.0/20"), 24);
  EXPECT_EQ(subnet_bits("10.240.0.0/16"), 24);
  EXPECT_EQ(subnet_bits("10.240.0.0/13"), 21);
  EXPECT_EQ(subnet_bits("100.64.0.0/10"), 20);
}

TEST(SwarmSize, TheWorkersTogetherReadALinearNumberOfEntries) {
  for (const size_t nodes : {10U, 100U, 1000U, 3000U}) {
    const double seconds = std::chrono::duration<double>(targets_interval("worker", nodes)).count();
    EXPECT_LE(static_cast<double>(nodes * nodes) / seconds, 2.0 * static_cast<double>(nodes));
  }
  EXPECT_EQ(targets_interval("admiral", 1000), targets_interval("worker", 3));
}

// ---- Documents ------------------------------------------------------------------------------------------------------

TEST(SwarmDocuments, AreReadAsTheyWereWritten) {
  SwarmState state = *settled().state;
  state.orphans = {"i-9"};
  EXPECT_EQ(*from_text<SwarmState>(to_text(state)), state);
  EXPECT_EQ(*from_text<SwarmRecord>(to_text(SwarmRecord{"s", 3})), (SwarmRecord{"s", 3}));
  EXPECT_FALSE(from_text<SwarmState>("[]").ok());
  EXPECT_FALSE(from_text<SwarmState>(R"({"generation": "many"})").ok());
  EXPECT_FALSE(from_text<SwarmRecord>(R"({"id": "s"})").ok());
}

TEST(SwarmDocuments, OnlyListedMachinesArePublishedWithTheirTrueRole) {
  const GroupListing listing{{}, {{"worker", GroupView{1, {{"i-1", "10.0.0.1", "InService", "a"}}}}}};
  const std::vector<Machine> forged = {{"i-1", "10.0.0.7", {{"role", "etcd"}}},
                                       {"i-2", "10.0.0.2", {{"role", "etcd"}}}};
  EXPECT_THAT(listed_machines(forged, listing),
              ElementsAre(Machine{"i-1", "10.0.0.1", {{"role", "worker"}, {"zone", "a"}}}));
}

}  // namespace
}  // namespace terrace::node
