// The way of orders for data disks from the swarm leader to a worker, and of the answers back.
#include <gtest/gtest.h>

#include "node/swarm/swarm_agent.h"
#include "records/catalog.h"
#include "support/memory_store.h"

namespace terrace::node {
namespace disk_orders_test {

// Docker responds nowhere, as on a node that is between two disks.
struct OrderedCluster final : SwarmEngine, SwarmRegistry, ClusterGroups {
  OrderedCluster() {
    store(SwarmState{"s", 3, "", "token", {{"i-1", "10.0.0.1"}}, {}});
    loop.run(leader.step());
  }

  Task<Result<Engine>> poll(bool) override { co_return Failure{"stopped"}; }
  Task<Status<>> init(bool) override { co_return Failure{"stopped"}; }
  Task<Status<>> join(std::vector<std::string>, std::string) override { co_return Failure{"stopped"}; }
  Task<Status<>> leave() override { co_return Failure{"stopped"}; }
  Task<Status<>> change(SwarmEntry) override { co_return Failure{"stopped"}; }
  Task<Status<>> remove(std::string) override { co_return Failure{"stopped"}; }
  Task<Status<>> set_heartbeat(Duration) override { co_return Failure{"stopped"}; }
  Result<std::optional<SwarmRecord>> record() override { return std::optional<SwarmRecord>(); }
  Status<> write_record(const SwarmRecord&) override { return {}; }

  Task<Result<Key>> read_key() override { co_return key; }
  Task<Result<bool>> write_key(std::string text, uint64_t revision) override {
    if (revision != key.revision) co_return false;
    key = {std::move(text), revision + 1};
    co_return true;
  }
  Task<Result<std::vector<SwarmPeer>>> nodes() override { co_return std::vector<SwarmPeer>(); }
  Task<Status<>> report(SwarmStatus) override { co_return Status<>(); }
  // i-3 has an old agent, and i-4 is silent.
  Task<Response> ask(std::string instance, std::string address) override {
    Response response;
    if (instance != "i-4") response.contact = Contact::kDirect;
    if (instance != "i-3") response.status.disk = DiskAnswer{"vol-at-" + address};
    co_return response;
  }

  Task<Listed> list(Duration) override {
    auto listing = std::make_shared<GroupListing>();
    for (const std::string number : {"2", "3", "4", "5"}) {
      Instance& instance = listing->groups["worker"].instances.emplace_back();
      instance.id = "i-" + number;
      instance.address = "10.0.0." + number;
    }
    co_return std::shared_ptr<const GroupListing>(listing);
  }
  Task<std::set<std::string>> terminated(std::set<std::string> instances) override {
    looked_up.insert(instances.begin(), instances.end());
    std::erase_if(instances, [](const std::string& each) { return each != "i-6"; });
    co_return instances;
  }

  void store(SwarmState state) { bucket.set(kSwarmObject.key, to_text(SwarmObject{std::move(state)})); }
  Task<void> sleep() { co_await loop.sleep(std::chrono::seconds(5)); }

  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  NoLog log;
  test::MemoryStore bucket{clock};
  Key key;
  DiskOrder obeyed;
  std::set<std::string> looked_up;
  SwarmAgent leader{{loop, *this, *this, bucket, this, log, {}}, {}, "i-1", "10.0.0.1"};
  SwarmAgent worker{
      {loop, *this, *this, bucket, nullptr, log, {}, {}, [this](const DiskOrder& each) { obeyed = each; }},
      {},
      "i-2",
      "10.0.0.2"};
};

TEST(DiskOrders, ReachAWorkerWithoutDockerBeforeTheLeadersPassEnds) {
  OrderedCluster cluster;
  for (const uint64_t number : {1U, 2U}) {
    const DiskOrder order{number, "vol-a", {"postgres"}};
    ASSERT_TRUE(cluster.loop.run(cluster.leader.order({{"i-2", order}, {"i-3", {7}}})).ok());
    cluster.loop.run(cluster.sleep());
    cluster.loop.run(cluster.worker.step());
    EXPECT_EQ(cluster.obeyed, order);
  }
}

TEST(DiskOrders, NeverReplaceTheStateOfAnotherLeader) {
  OrderedCluster cluster;
  cluster.store(SwarmState{"s", 4, "i-9", "token", {}, {}});
  const std::string stored = cluster.bucket.text(kSwarmObject.key);
  for (int attempt = 0; attempt < 2; ++attempt)
    EXPECT_FALSE(cluster.loop.run(cluster.leader.order({{"i-2", {1}}})).ok());
  EXPECT_EQ(cluster.bucket.text(kSwarmObject.key), stored);
}

TEST(DiskOrders, AnswersComeOnlyFromListedAddresses) {
  OrderedCluster cluster;
  EXPECT_EQ(cluster.loop.run(cluster.leader.ask({"i-2", "i-3", "i-4", "i-9"})),
            (DiskAnswers{{"i-2", {"vol-at-10.0.0.2"}}}));
}

TEST(DiskOrders, TasksDoNotWaitForTheHeartbeatsOfATerminatedWorker) {
  OrderedCluster cluster;
  SwarmView view;
  view.me = view.engine.node = "i-1";
  view.engine.manager = view.engine.has_leader = true;
  view.engine.entries.push_back({"i-1", "10.0.0.1", {}, true, true, true, true, true, true});
  for (const std::string number : {"2", "6", "7"})
    view.engine.entries.push_back({number, "10.0.0." + number, {{"instance", "i-" + number}}, false, true});
  SwarmPeers peers(cluster.loop, cluster, cluster, {});
  cluster.loop.run(peers.list({}, false, &view));
  cluster.loop.run(peers.complete(&view));
  EXPECT_EQ(cluster.looked_up, (std::set<std::string>{"i-6", "i-7"}));
  EXPECT_EQ(view.gone, std::set<std::string>{"i-6"});
}

}  // namespace disk_orders_test
}  // namespace terrace::node
