// Two operators roll one group at random times. Requests fail, runs are interrupted, killed and frozen, and some nodes
// never boot. No working node may be terminated while fewer work than the user asked for.
#include <algorithm>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "cluster/nodes/roll.h"
#include "unit/cluster/operators.h"

namespace terrace::cluster::simulation {
namespace roll_test {

using std::chrono::seconds;

enum class Mutation : uint8_t { kNone, kLocalLock, kUnseenReadiness, kLocalRecord };

constexpr int64_t kNever = INT64_MAX;
constexpr int kPendingSeconds = 15;
constexpr int kTerminatingSeconds = 30;

class GroupWorld final : public World {
 public:
  struct Instance {
    Node node;
    int64_t boots_s = kNever;
    bool has_data = false;  // it is a member of etcd
    int64_t ends_s = kNever;
  };

  GroupWorld(uint64_t seed, Mutation mutation) : World(seed), mutation_(mutation) {
    const bool is_etcd = happens(400);
    group.role = group.name = options.role = is_etcd ? "etcd" : "worker";
    size = group.desired = is_etcd ? 1 + 2 * pick(0, 2) : pick(1, 4);
    max = group.max = size + pick(0, 1);
    if (happens(300)) options.max_unavailable = pick(1, 2);
    if (happens(300)) options.max_surge = pick(0, 2);
    group.template_version = "1";
    for (int i = 0; i < size; ++i) launch(now_s()).has_data = true;
    if (size > 2 && happens(300)) instances[static_cast<size_t>(pick(0, 2))].boots_s = kNever;
    advance(seconds(kPendingSeconds + 1));
    group.template_version = happens(250) ? "broken" : "2";
    if (mutation == Mutation::kLocalLock) local_keys = {kClusterLease.key};
    if (mutation == Mutation::kLocalRecord) local_keys = {kRoleRoll.of("worker").key, kEtcdRoll.key};
  }

  Group group;
  std::vector<Instance> instances;
  RollOptions options;
  int64_t size = 0;
  int64_t max = 0;

  bool works(const Instance& each) const { return each.boots_s <= now_s() && each.ends_s == kNever; }
  int64_t working() const {
    return std::ranges::count_if(instances, [&](const Instance& each) { return works(each); });
  }

  void terminate(Instance& instance) {
    const int64_t surge = options.max_surge.value_or(options.max_unavailable ? 0 : 1);
    int64_t spare = options.max_unavailable.value_or(surge > 0 ? 0 : 1);
    if (group.role == "etcd") spare = size == 1 ? 0 : 1;
    require(!works(instance) || working() > size - spare,
            fmt::format("{} is terminated while {} of {} work", instance.node.id, working(), size));
    instance.ends_s = std::min(instance.ends_s, now_s() + kTerminatingSeconds);
    instance.node.lifecycle = "Terminating";
  }

  RollFacts facts() const {
    RollFacts facts;
    facts.group = group;
    HealthFacts& reports = facts.reports;
    reports.now_s = reports.etcd_stored_s = now_s();
    reports.etcd.emplace().time = rfc3339(clock.wall());
    for (const Instance& each : instances) {
      const std::string& id = each.node.id;
      const bool is_up = each.boots_s <= now_s() || mutation_ == Mutation::kUnseenReadiness;
      facts.group.nodes.push_back(each.node);
      if (is_up) reports.machines.push_back({id, "", {}});
      if (is_up || each.has_data) reports.etcd->members.push_back({{1, id, "", false, is_up}, {}});
      if (!is_up && !each.has_data) facts.etcd_data.empty_nodes.insert(id);
    }
    reports.groups = {facts.group};
    return facts;
  }

  void check_success() {
    require(working() >= size, "a roll has succeeded without its nodes");
    for (const Instance& each : instances)
      require(each.ends_s != kNever || each.node.template_version == group.template_version, "an old node is left");
  }

 private:
  Instance& launch(int64_t boots_s) {
    Instance& added = instances.emplace_back();
    added.node.id = fmt::format("i-{}", ++launched_);
    added.node.role = group.role;
    added.node.lifecycle = "Pending";
    added.node.healthy = true;
    added.node.template_version = group.template_version;
    added.node.launched_s = now_s();
    added.boots_s = boots_s;
    return added;
  }

  void tick() override {
    std::erase_if(instances, [&](const Instance& each) { return each.ends_s <= now_s(); });
    std::vector<Instance*> staying;
    for (Instance& each : instances) {
      if (each.ends_s != kNever) continue;
      staying.push_back(&each);
      if (now_s() - each.node.launched_s >= kPendingSeconds) each.node.lifecycle = "InService";
    }
    if (std::ssize(staying) > group.desired) terminate(*staying.front());
    if (std::ssize(staying) >= group.desired || !happens(300)) return;
    const bool fails = group.template_version == "broken" || (has_faults && happens(100));
    launch(fails ? kNever : now_s() + pick(kPendingSeconds + 5, 60));
  }

  Mutation mutation_;
  int launched_ = 0;
};

class Effects final : public RollEffects {
 public:
  Effects(GroupWorld& world, Operator& user) : world_(world), user_(user) {}

  Result<RollFacts> observe() override {
    RollFacts facts;
    TRY(user_.send([&] { facts = world_.facts(); }));
    return facts;
  }
  std::vector<ScalingActivity> failed_launches(const Group&) override { return {}; }
  Result<NodeVolumes> volumes_on(const std::vector<Node>&) override { return NodeVolumes(); }
  Status<> check_architecture(const Group&) override { return {}; }
  Status<> use_template(const Group&, const std::string& version) override {
    return user_.send([&] { world_.group.template_version = version; });
  }
  Result<std::string> use_configuration(const std::string&) override { return std::string(); }
  Status<> resize(const Group&, GroupSize size, const std::string&) override {
    return user_.send([&] {
      world_.group.desired = size.desired;
      world_.group.max = size.max;
    });
  }
  Status<> use_subnets(const Group&, const std::string&) override { return has_no_disks(); }
  Status<> grow_disk(const DiskGrowth&) override { return has_no_disks(); }
  Status<> send(const DiskRequest&) override { return has_no_disks(); }
  Status<> terminate(const std::string& id, bool is_extra) override {
    return user_.send([&] {
      for (GroupWorld::Instance& each : world_.instances) {
        if (each.node.id != id || each.ends_s != kNever) continue;
        world_.terminate(each);
        world_.group.desired -= is_extra ? 1 : 0;
      }
    });
  }

 private:
  Status<> has_no_disks() {
    world_.require(false, "a roll without volumes has touched a disk or a subnet");
    return {};
  }

  GroupWorld& world_;
  Operator& user_;
};

Status<> roll_once(GroupWorld& world, Operator& user, bool all, bool approved) {
  RollOptions options = world.options;
  options.all = all;
  options.consent.auto_approve = approved;
  options.timeout = seconds(120);
  Effects effects(world, user);
  user.restart();
  return roll(user.cluster(), user, effects, options);
}

// Returns the first violation, or an empty string.
std::string simulate(uint64_t seed, Mutation mutation) {
  GroupWorld world(seed, mutation);
  const World::Script script = [&](Operator& user) {
    for (int run = 0; run < 3; ++run) {
      user.sleep(seconds(world.happens(200) ? world.pick(0, 700) : world.pick(0, 30)));
      const Status<> rolled = roll_once(world, user, world.happens(400), world.happens(700));
      if (rolled.ok() && !user.is_killed()) world.check_success();
    }
  };
  world.run({script, script});

  // Whatever those runs have left, one more with a good template brings the group back to its size.
  world.has_faults = false;
  world.advance(std::chrono::minutes(11));
  world.group.template_version = "3";
  world.run({[&](Operator& user) {
    const Status<> rolled = roll_once(world, user, false, true);
    world.require(rolled.ok(), rolled.ok() ? "" : "the last roll fails: " + rolled.error().detail);
    world.check_success();
  }});
  world.require(world.group.desired == world.size && world.group.max == world.max, "the group has another size");
  return world.violation;
}

constexpr uint64_t kSeeds = 150;

TEST(RollSimulation, KeepsEnoughNodesWorking) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) EXPECT_EQ(simulate(seed, Mutation::kNone), "") << "seed " << seed;
}

TEST(RollSimulation, FindsEachMutation) {
  for (const Mutation mutation : {Mutation::kLocalLock, Mutation::kUnseenReadiness, Mutation::kLocalRecord}) {
    uint64_t seed = 1;
    while (seed <= kSeeds && simulate(seed, mutation).empty()) ++seed;
    EXPECT_LE(seed, kSeeds) << "mutation " << static_cast<int>(mutation);
  }
}

}  // namespace roll_test
}  // namespace terrace::cluster::simulation
