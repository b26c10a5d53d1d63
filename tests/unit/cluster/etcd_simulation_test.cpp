// Two operators upgrade or restore etcd at random times. Requests fail, runs are interrupted, killed and frozen, and
// some members never start again. The members obey each request: their own checks are left out.
#include <algorithm>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "cluster/etcd/backups.h"
#include "cluster/etcd/upgrade.h"
#include "node/etcd/snapshots.h"
#include "unit/cluster/operators.h"

namespace terrace::cluster::simulation {
namespace etcd_test {

using std::chrono::seconds;

enum class Mutation : uint8_t { kNone, kHiddenOutage, kNoSnapshot, kNoConditions };

std::string image_of(const node::EtcdVersion& version) {
  return "registry/etcd:v" + version.text();
}

std::string configuration_with(const std::string& image) {
  return fmt::format(
      R"({{"ignition": {{"version": "3.3.0"}}, "storage": {{"files": [{{"path": "{}", "contents": {{"source": "data:,ETCD_IMAGE={}"}}}}]}}}})",
      node::kEtcdEnvironment, image);
}

class UpgradeWorld final : public World {
 public:
  struct Etcd {
    std::string name;
    node::EtcdVersion version;
    int64_t up_s = 0;  // when it serves again
  };

  UpgradeWorld(uint64_t seed, Mutation mutation) : World(seed), mutation_(mutation) {
    for (int i = 1 + 2 * pick(0, 2); i > 0; --i) members.push_back({fmt::format("i-{}", i), old});
    bucket.set(kEtcdConfiguration, configuration_with(image_of(old)));
    publish();
  }

  const node::EtcdVersion target = platform_etcd_version();
  const node::EtcdVersion old{target.major, target.minor, 0};
  std::vector<Etcd> members;
  std::optional<SessionLock> session_lock;
  bool has_snapshot = false;

  HealthFacts facts() const {
    HealthFacts facts;
    facts.now_s = facts.etcd_stored_s = now_s();
    facts.etcd = report_;
    Group& group = facts.groups.emplace_back();
    group.role = "etcd";
    group.desired = std::ssize(members);
    for (const Etcd& each : members) {
      Node& node = group.nodes.emplace_back();
      node.id = each.name;
      node.role = "etcd";
      node.lifecycle = "InService";
      node.healthy = true;
      facts.machines.push_back({each.name, "", {}});
    }
    return facts;
  }

  void check_success() {
    for (const Etcd& each : members)
      require(each.version == target && each.up_s <= now_s(), each.name + " is not upgraded");
  }

 private:
  void publish() {
    report_.time = rfc3339(clock.wall());
    report_.leader = 1;
    report_.members.clear();
    for (const Etcd& each : members) {
      const bool is_up = each.up_s <= now_s() || mutation_ == Mutation::kHiddenOutage;
      report_.members.push_back(
          {{report_.members.size() + 1, each.name, "", false, is_up}, {.version = each.version.text()}});
    }
    bucket.set(kEtcdReport.key, to_text(report_));
  }

  void answer_backup() {
    report_.backup = {kBackupRequest.parse(bucket.text(kBackupRequest.key))->id, "snapshot", ""};
    has_snapshot = mutation_ != Mutation::kNoSnapshot;
    bucket.objects.erase(kBackupRequest.key);
  }

  void restart_named_member() {
    const auto member = std::ranges::find(members, request_.member, &Etcd::name);
    if (member == members.end() || member->version == target) return;
    for (const Etcd& other : members) require(other.up_s <= now_s(), member->name + " restarts while another is down");
    require(has_snapshot, member->name + " restarts without a snapshot");
    member->version = target;
    member->up_s = now_s() + (has_faults && happens(100) ? 600 : pick(3, 20));
  }

  void on_write(const std::string& key, const std::string& text) override {
    if (key == kUpgradeRequest.key) request_ = *kUpgradeRequest.parse(text);
  }

  void tick() override {
    if (happens(300) && bucket.objects.contains(kBackupRequest.key)) answer_backup();
    if (happens(300) && bucket.objects.contains(kUpgradeRequest.key)) restart_named_member();
    if (now_s() % 6 == 0) publish();
  }

  Mutation mutation_;
  ClusterReport report_;
  UpgradeRequest request_;
};

class Effects final : public UpgradeEffects {
 public:
  Effects(UpgradeWorld& world, Operator& user) : world_(world), user_(user) {}

  HealthFacts read_health() override {
    HealthFacts facts;
    if (!user_.send([&] { facts = world_.facts(); }).ok())
      facts.unreadable.push_back({Unreadable::Part::kEtcd, "lost"});
    return facts;
  }
  Result<SessionLock> take_session_lock(const SessionLock& wanted) override {
    SessionLock held;
    TRY(user_.send([&] { world_.session_lock = held = world_.session_lock.value_or(wanted); }));
    return held;
  }
  Status<> remove_session_lock(const std::string& id) override {
    return user_.send([&] {
      if (world_.session_lock && world_.session_lock->id == id) world_.session_lock.reset();
    });
  }
  Status<> require_applied_files(const std::string&) override { return {}; }
  Status<> apply_configuration(const std::string& image) override {
    return user_.send([&] {
      world_.require(world_.has_snapshot, "the configuration changes without a snapshot");
      world_.bucket.set(kEtcdConfiguration, configuration_with(image));
    });
  }

 private:
  UpgradeWorld& world_;
  Operator& user_;
};

Status<> upgrade_once(UpgradeWorld& world, Operator& user, bool approved) {
  if (!user.files.has(kEtcdImageFile)) user.files.put(kEtcdImageFile, "ETCD_IMAGE=" + image_of(world.old) + "\n");
  Effects effects(world, user);
  user.restart();
  Status<> upgraded =
      upgrade_etcd(user.cluster(), user, effects, {.consent = {.auto_approve = approved}, .timeout = seconds(90)});
  if (upgraded.ok()) world.check_success();
  return upgraded;
}

// These two return the first violation, or an empty string.
std::string simulate_upgrades(uint64_t seed, Mutation mutation) {
  UpgradeWorld world(seed, mutation);
  const World::Script script = [&](Operator& user) {
    for (int run = 0; run < 3; ++run) {
      user.sleep(seconds(world.pick(0, 60)));
      if (world.happens(300)) world.session_lock.reset();  // as `session unlock -force` does
      (void)upgrade_once(world, user, world.happens(700));
    }
  };
  world.run({script, script});

  world.has_faults = false;
  world.advance(std::chrono::minutes(11));
  world.session_lock.reset();
  world.run({[&](Operator& user) {
    const Status<> upgraded = upgrade_once(world, user, true);
    world.require(upgraded.ok(), upgraded.ok() ? "" : "the last upgrade fails: " + upgraded.error().detail);
  }});
  world.require(!world.session_lock && !world.bucket.objects.contains(kUpgradeRequest.key),
                "a lock or request is left");
  return world.violation;
}

class RestoreWorld final : public World {
 public:
  RestoreWorld(uint64_t seed, Mutation mutation) : World(seed) {
    ignores_conditions = mutation == Mutation::kNoConditions;
    form(1);
    if (happens(200)) bucket.set(kMarker.key, "{");
    if (happens(200)) bucket.objects.clear();
    for (int i = 0; i < 2; ++i) take_snapshot();
  }

  std::set<std::string> requested;  // the snapshots of all requests that were stored

  std::string take_snapshot() {
    std::string key = node::snapshot_key(clock.wall() - std::chrono::hours(++snapshots_));
    bucket.set(key, "");
    return key;
  }

 private:
  void form(uint64_t generation) {
    generation_ = generation;
    bucket.set(kMarker.key, to_text(Marker{Marker::Kind::kFormed, "token", generation, 1, "i-1", "", "", ""}));
  }

  void on_write(const std::string& key, const std::string& text) override {
    if (key != kMarker.key) return;
    const Marker request = *kMarker.parse(text);
    const Result<Marker> before = kMarker.parse(bucket.text(kMarker.key));
    require(request.generation > std::max(generation_, before.ok() ? before->generation : 0),
            "the members would not take a request for a new one");
    requested.insert(request.snapshot);
  }

  void tick() override {
    if (!happens(100)) return;
    const Result<Marker> marker = kMarker.parse(bucket.text(kMarker.key));
    if (marker.ok() && marker->kind == Marker::Kind::kRestore) form(marker->generation);
  }

  uint64_t generation_ = 0;
  int snapshots_ = 0;
};

std::string simulate_restores(uint64_t seed, Mutation mutation) {
  RestoreWorld world(seed, mutation);
  const World::Script script = [&](Operator& user) {
    for (int run = 0; run < 10; ++run) {
      user.sleep(std::chrono::milliseconds(world.pick(0, 2000)));
      user.restart();
      const std::string snapshot = world.take_snapshot();  // its name tells this run's request from others
      const Status<> asked = restore_etcd(user.cluster(), user, {snapshot, world.happens(900)});
      const bool is_stored = world.requested.contains(snapshot);
      world.require(!asked.ok() || is_stored, "a restore has succeeded without its request");
      if (!asked.ok() && (asked.error().code == Error::kRefused || asked.error().code == Error::kInterrupted))
        world.require(!is_stored, "a cancelled restore has stored its request");
    }
  };
  world.run({script, script});
  return world.violation;
}

constexpr uint64_t kSeeds = 60;

bool is_found(std::string (*simulate)(uint64_t, Mutation), Mutation mutation) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    if (!simulate(seed, mutation).empty()) return true;
  }
  return false;
}

TEST(UpgradeSimulation, RestartsOneMemberAtATime) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed)
    EXPECT_EQ(simulate_upgrades(seed, Mutation::kNone), "") << "seed " << seed;
}

TEST(UpgradeSimulation, FindsEachMutation) {
  EXPECT_TRUE(is_found(simulate_upgrades, Mutation::kHiddenOutage));
  EXPECT_TRUE(is_found(simulate_upgrades, Mutation::kNoSnapshot));
}

TEST(RestoreSimulation, EachRequestIsNewer) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed)
    EXPECT_EQ(simulate_restores(seed, Mutation::kNone), "") << "seed " << seed;
}

TEST(RestoreSimulation, FindsTheMutation) {
  EXPECT_TRUE(is_found(simulate_restores, Mutation::kNoConditions));
}

}  // namespace etcd_test
}  // namespace terrace::cluster::simulation
