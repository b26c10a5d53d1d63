// Rolls workers whose volumes are on kept disks. The world plays Auto Scaling and the swarm leader.
#include <algorithm>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/age.h"
#include "base/text.h"
#include "cluster/nodes/disk_plan.h"
#include "cluster/nodes/roll.h"
#include "unit/cluster/operators.h"

namespace terrace::cluster::simulation {
namespace roll_disks_test {

using std::chrono::seconds;
using Lines = std::vector<std::string>;

constexpr const char* kAllSubnets = "a,b,c";  // each is named like its zone
constexpr int kBootSeconds = 30;
constexpr int kHandoverSeconds = 20;
constexpr int kNoticeSeconds = 8;  // until the leader sees a termination
constexpr int kReportSeconds = 7;  // between the leader's reports

class DiskWorld final : public World {
 public:
  // Worker N has the disk vol-N with the only volume of the application appN.
  explicit DiskWorld(int workers = 1, uint64_t seed = 1) : World(seed) {
    has_faults = false;
    options.consent.auto_approve = true;
    options.timeout = seconds(120);
    group.name = group.role = options.role = "worker";
    group.desired = group.max = workers;
    group.template_version = "1";
    group.suspended = {"AZRebalance"};
    group.subnets = kAllSubnets;
    group.data_gib = 100;
    for (int i = 1; i <= workers; ++i) {
      launch();
      const Node& node = group.nodes.back();
      book.disks.push_back({fmt::format("vol-{}", i), Place(node.id), "worker", node.zone, 100});
      book.disks.back().is_protected = true;
      places_[fmt::format("app{}", i)] = node.id;
    }
    advance(seconds(kBootSeconds + kReportSeconds));
    group.template_version = "2";
  }

  Group group;
  DiskBook book;
  RollOptions options;
  uint64_t bytes = kMaxCopiedBytes + 1;
  bool has_backups = true;
  bool has_failed_move = false;  // and each further one fails
  bool ends_backups = false;     // at the next launch
  bool refuses = false;
  bool new_nodes_run_tasks = true;
  std::string full_zone;
  std::vector<ScalingActivity> failures;
  Lines log;  // what the operators have changed

  const std::string& place_of(const std::string& app) const { return places_.at(app); }
  std::string template_of(const std::string& id) const {
    const auto found = std::ranges::find(group.nodes, id, &Node::id);
    return found == group.nodes.end() ? "" : found->template_version;
  }

  RollFacts facts() const {
    RollFacts facts;
    facts.group = group;
    facts.apps = report_;
    facts.disks = book;
    facts.reports.now_s = facts.reports.etcd_stored_s = now_s();
    facts.reports.etcd.emplace().time = rfc3339(clock.wall());
    for (const Node& node : group.nodes) {
      if (has_booted(node)) facts.reports.machines.push_back({node.id, "", {}});
    }
    facts.reports.groups = {group};
    return facts;
  }

  void terminate(const std::string& id, bool is_extra) {
    const auto node = std::ranges::find(group.nodes, id, &Node::id);
    if (node == group.nodes.end() || ended_.contains(id)) return;
    require(!book.is_in_handover(id), id + " is terminated in a handover");
    require(std::ranges::none_of(book.disks, &KeptDisk::is_away), id + " is terminated while a disk is away");
    const bool has_data = std::ranges::any_of(places_, [&](const auto& each) { return each.second == id; });
    log.push_back(fmt::format("terminate {}{}", id, has_data ? " with data" : ""));
    node->lifecycle = "Terminating";
    ended_[id] = now_s();
    group.desired -= is_extra ? 1 : 0;
  }

  void take(const DiskRequest& request) {
    if (request.kind == DiskRequest::kGiveUp) {
      log.push_back("give up " + request.instance);
      disk_in(request.instance)->given_up = now_s() + 3600;
      return;
    }
    if (book.outcomes.contains(request.id)) return;
    log.push_back(fmt::format("hand {} to {}", request.instance, request.successor));
    KeptDisk* disk = disk_in(request.instance);
    const auto successor = std::ranges::find(group.nodes, request.successor, &Node::id);
    const bool fits = !refuses && disk != nullptr && disk->state == DiskState::kKept &&
                      successor != group.nodes.end() && successor->zone == disk->zone && is_empty(*successor);
    book.outcomes[request.id] = {!fits, fits ? "" : "The leader refuses."};
    if (fits) begin_move(*disk, *successor, request.id);
    store_book();
  }

  void on_write(const std::string& key, const std::string& text) override {
    const auto names = kDataRequest.names_in(key);
    if (!names) return;
    const DataRequest request = *kDataRequest.parse(text);
    log.push_back("copy from " + request.instance);
    add_move(names->front(), request.app, request.instance);
    if (has_failed_move) return;
    places_[request.app] = group.nodes.back().id;
    disk_in(request.instance)->state = DiskState::kRetiring;
  }

  void add_move(const std::string& id, const std::string& app, const std::string& instance) {
    DataJobReport& job = jobs_.emplace_back();
    job.id = id;
    job.kind = DataJobKind::kMove;
    job.app = app;
    job.state = has_failed_move ? DataJobState::kFailed : DataJobState::kSucceeded;
    job.instances = {instance};
  }

  void publish() {
    report_ = AppsReport();
    report_.time = rfc3339(clock.wall());
    report_.volumes.emplace();
    report_.data.emplace().has_backups = has_backups;
    report_.data->jobs = jobs_;
    for (const auto& [app, id] : places_) {
      const KeptDisk* disk = book.disk_of(Place(id));
      const bool is_there = !ended_.contains(id) && (disk == nullptr || !disk->is_away());
      (*report_.volumes)[id].insert(app + "_data");
      report_.data->volumes.push_back(
          {.name = app + "_data", .app = app, .instance = id, .is_movable = has_backups && is_there, .bytes = bytes});
      AppReport& reported = report_.applications.emplace_back();
      reported.name = app;
      ServiceView& service = reported.services.emplace_back();
      service.name = "db";
      service.desired = 1;
      service.running = is_there && (new_nodes_run_tasks || template_of(id) == "1") ? 1 : 0;
    }
    bucket.set(kAppsReport.key, to_text(report_));
    store_book();
  }

  const AppsReport& report() const { return report_; }

 private:
  bool has_booted(const Node& node) const { return now_s() - node.launched_s >= kBootSeconds; }
  bool is_empty(const Node& node) const {
    return has_booted(node) && !ended_.contains(node.id) && !book.is_in_handover(node.id) &&
           std::ranges::none_of(places_, [&](const auto& each) { return each.second == node.id; });
  }
  KeptDisk* disk_in(const std::string& id) {
    const auto is_it = [&](const KeptDisk& each) { return each.place.name == id && each.has_copies(); };
    const auto found = std::ranges::find_if(book.disks, is_it);
    return found == book.disks.end() ? nullptr : &*found;
  }
  void store_book() { bucket.set(kDiskBook.key, to_text(book)); }

  // Into the zone with the fewest nodes.
  void launch() {
    Lines zones = split(group.subnets, ',');
    std::erase(zones, full_zone);
    if (zones.empty()) {
      failures = {{now_s(), "Launching", "Failed", "No capacity."}};
      return;
    }
    failures.clear();
    has_backups = has_backups && !ends_backups;
    Node node;
    node.id = fmt::format("i-{}", ++launched_);
    node.role = "worker";
    node.lifecycle = "InService";
    node.healthy = true;
    node.zone = node.subnet_id = std::ranges::min(
        zones, {}, [&](const std::string& zone) { return std::ranges::count(group.nodes, zone, &Node::zone); });
    node.template_version = group.template_version;
    node.launched_s = now_s();
    group.nodes.push_back(node);
  }

  void begin_move(KeptDisk& disk, const Node& successor, const std::string& request) {
    disk.state = DiskState::kMoving;
    disk.move = {.step = DiskStep::kAttach, .since = now_s(), .successor = successor.id, .zone = successor.zone};
    disk.move.request = request;
    book.orders[disk.place.name].volume.clear();
    book.orders[successor.id].volume = disk.volume;
  }

  void lead(KeptDisk& disk) {
    const std::string id = disk.place.name;
    if (disk.state == DiskState::kKept && ended_.contains(id) && now_s() - ended_.at(id) >= kNoticeSeconds) {
      disk.state = disk.given_up > now_s() ? DiskState::kRetiring : DiskState::kWaiting;
      if (disk.given_up > now_s()) std::erase_if(places_, [&](const auto& each) { return each.second == id; });
    }
    for (const Node& node : group.nodes) {
      if (disk.state == DiskState::kWaiting && is_empty(node)) begin_move(disk, node, "");
    }
    if (disk.state != DiskState::kMoving || now_s() - disk.move.since < kHandoverSeconds) return;
    const DiskMove move = std::exchange(disk.move, {});
    for (auto& [app, place] : places_) place = place == id ? move.successor : place;
    if (!move.request.empty()) book.outcomes[move.request].has_ended = true;
    disk.state = DiskState::kKept;
    disk.place = Place(move.successor);
    disk.zone = move.zone;
  }

  void tick() override {
    std::erase_if(group.nodes,
                  [&](const Node& each) { return ended_.contains(each.id) && now_s() - ended_.at(each.id) > 15; });
    const int64_t staying = std::ranges::count(group.nodes, "InService", &Node::lifecycle);
    require(staying <= group.desired, "Auto Scaling has to choose a node");
    if (staying < group.desired && now_s() % 4 == 0) launch();
    const DiskBook before = book;
    for (KeptDisk& disk : book.disks) lead(disk);
    if (now_s() % kReportSeconds == 0) publish();
    if (book != before) store_book();
  }

  std::map<std::string, std::string> places_;  // by application
  std::map<std::string, int64_t> ended_;       // when each instance was terminated
  std::vector<DataJobReport> jobs_;
  AppsReport report_;
  int launched_ = 0;
};

class DiskEffects final : public RollEffects {
 public:
  DiskEffects(DiskWorld& world, Operator& user) : world_(world), user_(user) {}

  Result<RollFacts> observe() override {
    RollFacts facts;
    TRY(user_.send([&] { facts = world_.facts(); }));
    return facts;
  }
  std::vector<ScalingActivity> failed_launches(const Group&) override { return world_.failures; }
  Result<NodeVolumes> volumes_on(const std::vector<Node>& nodes) override {
    NodeVolumes volumes = world_.report().volumes.value();
    std::erase_if(volumes, [&](const auto& each) { return std::ranges::count(nodes, each.first, &Node::id) == 0; });
    return volumes;
  }
  Status<> check_architecture(const Group&) override { return {}; }
  Status<> use_template(const Group&, const std::string& version) override {
    return user_.send([&] { world_.group.template_version = version; });
  }
  Result<std::string> use_configuration(const std::string&) override { return std::string(); }
  Status<> resize(const Group&, GroupSize size, const std::string& subnets) override {
    return user_.send([&] {
      world_.group.desired = size.desired;
      world_.group.max = size.max;
      if (subnets.empty()) return;
      world_.log.push_back("only in " + subnets);
      world_.group.subnets = subnets;
    });
  }
  Status<> use_subnets(const Group&, const std::string& subnets) override {
    return user_.send([&] { world_.group.subnets = subnets; });
  }
  Status<> grow_disk(const DiskGrowth& disk) override {
    return user_.send([&] { world_.log.push_back(fmt::format("grow {} to {}", disk.volume, disk.to_gib)); });
  }
  Status<> send(const DiskRequest& request) override {
    return user_.send([&] { world_.take(request); });
  }
  Status<> terminate(const std::string& id, bool is_extra) override {
    return user_.send([&] { world_.terminate(id, is_extra); });
  }

 private:
  DiskWorld& world_;
  Operator& user_;
};

// Returns the error's summary, or an empty string.
std::string roll_in(DiskWorld& world) {
  std::string error;
  world.publish();
  world.run({[&](Operator& user) {
    DiskEffects effects(world, user);
    const Status<> rolled = roll(user.cluster(), user, effects, world.options);
    if (!rolled.ok()) error = rolled.error().message;
  }});
  EXPECT_EQ(world.violation, "");
  return error;
}

void expect_usual_group(const DiskWorld& world, int64_t size = 1) {
  EXPECT_EQ(world.group.subnets, kAllSubnets);
  EXPECT_EQ(world.group.desired, size);
  EXPECT_EQ(world.group.max, size);
}

TEST(RollDisks, EachLargeDiskGoesToANewNodeInItsZone) {
  DiskWorld world(2);
  world.options.max_surge = 2;
  EXPECT_EQ(roll_in(world), "");
  EXPECT_EQ(world.log,
            (Lines{"only in a", "hand i-1 to i-3", "terminate i-1", "only in b", "hand i-2 to i-4", "terminate i-2"}));
  expect_usual_group(world, 2);
}

TEST(RollDisks, SmallVolumesAndThoseOfADiskThatMustShrinkAreCopied) {
  for (const bool is_small : {true, false}) {
    DiskWorld world;
    (is_small ? world.bytes : world.group.data_gib) -= 1;
    EXPECT_EQ(roll_in(world), "");
    EXPECT_EQ(world.log, (Lines{"copy from i-1", "terminate i-1"}));
  }
}

TEST(RollDisks, WithoutBackupsEvenASmallVolumeIsHandedOverAfterItsDiskHasGrown) {
  DiskWorld world;
  world.has_backups = false;
  world.bytes = 1;
  world.group.data_gib = 200;
  EXPECT_EQ(roll_in(world), "");
  EXPECT_EQ(world.log, (Lines{"only in a", "grow vol-1 to 200", "hand i-1 to i-2", "terminate i-1"}));
}

TEST(RollDisks, ADiskThatIsNotProtectedNeedsConsent) {
  DiskWorld world;
  world.has_backups = world.book.disks[0].is_protected = false;
  EXPECT_EQ(roll_in(world), "This roll deletes data, which needs -allow-data-loss");
  EXPECT_EQ(world.log, Lines());
}

TEST(RollDisks, CopiesIfTheZoneIsFullOrTheLeaderRefuses) {
  DiskWorld full, refusing;
  full.full_zone = "a";
  refusing.refuses = true;
  EXPECT_EQ(roll_in(full), "");
  EXPECT_EQ(roll_in(refusing), "");
  EXPECT_EQ(full.log, (Lines{"only in a", "copy from i-1", "terminate i-1"}));
  EXPECT_EQ(refusing.log, (Lines{"only in a", "hand i-1 to i-2", "copy from i-1", "terminate i-1"}));
  expect_usual_group(full);
}

TEST(RollDisks, ANodeStaysIfItsVolumesCanNeitherBeHandedOverNorCopied) {
  DiskWorld full, refusing;
  full.has_backups = refusing.has_backups = false;
  full.full_zone = "a";
  refusing.refuses = true;
  EXPECT_EQ(roll_in(full), "worker could not launch a new node within 2 minutes");
  EXPECT_EQ(full.log, (Lines{"only in a"}));
  expect_usual_group(full);
  EXPECT_EQ(roll_in(refusing), "The data disk of i-1 was not handed over");
  refusing.options.max_surge = 0;  // as that error says
  EXPECT_EQ(roll_in(refusing), "");
  EXPECT_EQ(refusing.place_of("app1"), "i-2");
  expect_usual_group(refusing);
}

TEST(RollDisks, SaysAtOnceThatBackupsHaveEndedSinceItsPlan) {
  DiskWorld world;
  world.bytes = 1;
  world.ends_backups = true;
  EXPECT_EQ(roll_in(world), "The volumes of i-1 can no longer be copied");
  EXPECT_EQ(world.log, Lines());
}

TEST(RollDisks, NarrowsNoGroupThatRebalances) {
  DiskWorld world;
  world.group.suspended.clear();
  EXPECT_EQ(roll_in(world), "The nodes of worker cannot be rolled");
  EXPECT_EQ(world.log, Lines());
}

TEST(RollDisks, HandsTheDiskBackIfItsTasksDoNotStart) {
  DiskWorld world;
  world.new_nodes_run_tasks = false;
  EXPECT_EQ(roll_in(world), "The tasks did not start on the new node");
  EXPECT_EQ(world.log, (Lines{"only in a", "hand i-1 to i-2", "hand i-2 to i-1", "terminate i-2"}));
  EXPECT_EQ(world.group.template_version, "1");
  expect_usual_group(world);
}

TEST(RollDisks, WithoutASurgeEachDiskArrivesBeforeTheNextNodeGoes) {
  DiskWorld world(2);
  world.options.max_surge = 0;
  EXPECT_EQ(roll_in(world), "");
  EXPECT_EQ(world.log, (Lines{"terminate i-1 with data", "terminate i-2 with data"}));
  EXPECT_EQ(world.place_of("app1"), "i-3");
  EXPECT_EQ(world.place_of("app2"), "i-4");
}

TEST(RollDisks, AVolumeThatIsGivenUpTakesItsDiskWithIt) {
  DiskWorld world;
  world.bytes = 1;
  world.has_failed_move = world.options.consent.allow_data_loss = true;
  world.add_move("earlier", "app1", "i-1");
  EXPECT_EQ(roll_in(world), "");
  EXPECT_EQ(world.log, (Lines{"copy from i-1", "give up i-1", "terminate i-1 with data"}));
}

TEST(RollDisks, ADiskThatAnInterruptedRunHasGivenUpIsNotCalledSafe) {
  DiskWorld world;
  world.options.max_surge = 0;
  world.book.disks[0].given_up = world.now_s() + 3600;
  EXPECT_EQ(roll_in(world), "This roll deletes data, which needs -allow-data-loss");
}

// Requests fail, and runs are interrupted, killed and frozen. No node goes with its data, and one more run finishes.
TEST(RollDisks, GoesOnAfterAnyInterruption) {
  for (uint64_t seed = 1; seed <= 60 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    const int workers = 1 + static_cast<int>(seed % 2);
    DiskWorld world(workers, seed);
    world.has_faults = true;
    for (int run = 0; run < 3; ++run) {
      roll_in(world);
      world.advance(seconds(world.pick(0, 40)));
    }
    world.has_faults = false;
    world.advance(std::chrono::minutes(11));
    EXPECT_EQ(roll_in(world), "");
    EXPECT_EQ(std::ranges::count_if(world.log, [](const auto& line) { return line.ends_with("with data"); }), 0);
    for (int i = 1; i <= workers; ++i) EXPECT_EQ(world.template_of(world.place_of(fmt::format("app{}", i))), "2");
    expect_usual_group(world, workers);
  }
}

}  // namespace roll_disks_test
}  // namespace terrace::cluster::simulation
