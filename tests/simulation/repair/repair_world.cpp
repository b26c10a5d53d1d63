#include "simulation/repair/repair_world.h"

#include <algorithm>

namespace terrace::simulation {

using namespace std::chrono_literals;

namespace {

constexpr Duration kTick = 10s;
constexpr Duration kChaosLasts = 2h;
constexpr Duration kCalmLasts = 150min;
constexpr Duration kForever = 1000h;
constexpr Duration kEntryKept = 70s;  // by the swarm, after the node was last ready
constexpr Duration kHookTimeout = 5min;
// Any decision is a little old when it takes effect. A protection counts once it has held for this long.
constexpr Duration kSlack = 2min;
const std::string kWorks = "it works";
const std::string kTimeout = "timed out";

}  // namespace

// The effects of one etcd node. Requests are delayed and may fail, also after they took effect.
class RepairWorld::Agent final : public node::RepairEffects, public node::ClusterGroups, public DurableStore {
 public:
  Agent(RepairWorld& world, RepairMachine& machine)
      : world_(world),
        machine_(machine),
        incarnation_(machine.incarnation),
        log_(world, machine.id),
        repairer_({world.loop(), *this, *this, *this, log_}, world.rules_, machine.id) {}

  Task<void> run() { return repairer_.run(); }

  bool leads() const override { return world_.leader_ == &machine_; }

  Task<std::optional<node::SwarmSurvey>> survey(std::shared_ptr<const node::GroupListing>) override {
    co_await travel();
    if (!world_.runs_docker(machine_) || !world_.swarm_has_quorum()) co_return std::nullopt;
    node::SwarmSurvey survey;
    survey.managers = world_.voters();
    for (const RepairMachine* each : world_.machines_) {
      if (!world_.is_in_swarm(*each)) continue;
      survey.joined.insert(each->id);
      if (each->has_data)
        survey.volumes[each->id] = {"/opt/data/a", "/opt/data/b", "/opt/data/c", "/opt/data/d", "/opt/data/e", "db"};
      if (each->has_folder) survey.volumes[each->id].insert("/srv");
      if (!world_.runs_docker(*each)) continue;
      survey.ready.insert(each->id);
      if (each->is_member()) survey.reachable_managers.insert(each->id);
    }
    co_await travel();
    co_return survey;
  }

  Task<Status<>> observe(node::RepairView* view) override {
    co_await travel();
    if (!leads()) co_return Failure{kTimeout};
    view->has_swarm = world_.chaos_.has_swarm;
    view->now_s = std::chrono::duration_cast<std::chrono::seconds>(world_.clock_.wall()).count();
    view->voters = world_.voters();
    view->is_restoring = world_.now() < world_.restore_until_;
    view->is_rolling = world_.now() < world_.roll_until_;
    for (node::RepairNode& node : view->nodes) {
      const RepairMachine* machine = world_.find(node.id);
      node.agent = node::AgentProbe::kNoResponse;
      if (machine != nullptr) describe(*machine, node);
    }
    co_await travel();
    co_return Status<>();
  }

  Task<Result<bool>> mark_unhealthy(std::string instance) override {
    if (world_.now() < world_.denied_until_) co_return false;
    co_await world_.loop().sleep(world_.draw_duration(0, 10));
    const double fate = world_.calm_ ? 1 : world_.draw();
    if (fate >= 0.1) world_.mark(instance);
    co_await travel();
    if (fate < 0.2) co_return Failure{kTimeout};
    co_return true;
  }

  Task<Listed> list(Duration max_age) override {
    co_await travel();
    if (listing_ && world_.now() - listing_->time < max_age) co_return listing_;
    node::GroupListing listing{world_.now(), {}};
    listing.groups["etcd"].desired = world_.chaos_.members;
    listing.groups["worker"].desired = world_.chaos_.workers;
    for (const RepairMachine* each : world_.machines_) {
      node::GroupView& group = listing.groups[each->role];
      group.instances.push_back(
          {each->id, "", each->terminating_since ? "Terminating:Wait" : "InService", each->zone, each->is_marked});
      if (world_.now() < world_.suspended_until_) group.suspended = {"ReplaceUnhealthy"};
    }
    listing_ = std::make_shared<const node::GroupListing>(std::move(listing));
    co_return listing_;
  }
  Task<std::set<std::string>> terminated(std::set<std::string>) override { co_return std::set<std::string>(); }

  Task<Result<std::optional<StoredObject>>> get(std::string key, size_t) override {
    co_await travel();
    world_.last_request_ = world_.now();
    std::optional<StoredObject> object;
    if (key == kRepairs.key && !world_.object_.empty()) {
      object.emplace().body = world_.object_;
      object->etag = std::to_string(world_.etag_);
    }
    if (key == kDiskBook.key)
      object.emplace().body = world_.now() < world_.unreadable_until_ ? "{" : to_text(world_.book());
    co_await travel();
    co_return object;
  }
  Task<Result<bool>> put_if_absent(std::string key, std::string content) override {
    return put_if_match(std::move(key), std::move(content), "0");
  }
  Task<Result<bool>> put_if_match(std::string, std::string content, std::string etag) override {
    co_await travel();
    world_.last_request_ = world_.now();
    if (world_.rules_.conditional_writes && etag != std::to_string(world_.etag_)) co_return false;
    const double fate = world_.calm_ ? 1 : world_.draw();
    if (fate >= 0.03) {
      if (world_.traces()) world_.say(machine_.id + " stores " + content.substr(0, content.size() - 1));
      world_.object_ = std::move(content);
      ++world_.etag_;
    }
    co_await travel();
    if (fate < 0.06) co_return Failure{kTimeout};
    co_return true;
  }
  Task<Status<>> put(std::string, std::string) override {
    world_.violated("the record is written without a condition");
    co_return Status<>();
  }
  Task<Result<std::vector<std::string>>> list_keys(std::string) override {
    co_return Failure{"auto-repair lists no objects"};
  }

 private:
  void describe(const RepairMachine& machine, node::RepairNode& node) const {
    const bool is_up = world_.is_up(machine), is_cut = world_.has(machine, NodeFault::kCutOff);
    const bool lacks_disk = is_up && world_.has(machine, NodeFault::kDisk);
    node.works = world_.works(machine) || (lacks_disk && !machine.is_member());
    if (lacks_disk) node.disk_fault = "the data disk is missing";
    node.is_voter = machine.is_member() && machine.has_run;
    node.is_rebooting = machine.fault == NodeFault::kRebooting;
    node.etcd_runs = machine.is_member() && is_up && !lacks_disk;
    node.never_ran = !machine.has_run;
    if (is_up && !is_cut && world_.chaos_.has_swarm)
      node.agent =
          world_.has(machine, NodeFault::kAgentDead) ? node::AgentProbe::kRefused : node::AgentProbe::kResponded;
  }

  Task<void> travel() {
    co_await world_.loop().sleep(world_.draw_duration(0.01, 1));
    while (machine_.frozen_until > world_.now()) co_await world_.loop().sleep(machine_.frozen_until - world_.now());
    if (machine_.incarnation != incarnation_) co_await world_.never_;
  }

  RepairWorld& world_;
  RepairMachine& machine_;
  uint64_t incarnation_;
  TraceLog log_;
  std::shared_ptr<const node::GroupListing> listing_;
  node::Repairer repairer_;
};

RepairWorld::RepairWorld(uint64_t seed, RepairRules rules, bool trace, void (*focus)(RepairChaos&))
    : Scenario(seed, trace), rules_(rules) {
  chaos_.members = 1 + 2 * draw_below(3);
  chaos_.workers = 1 + draw_below(6);
  chaos_.has_swarm = draw() < 0.8;
  chaos_.old_agents = draw() < 0.3 ? 0.5 : 0;
  chaos_.pace = 0.5 + 2 * draw();
  chaos_.faults = {NodeFault::kDead};
  chaos_.events = {RepairEvent::kFault, RepairEvent::kFault};
  for (int each = 1; each <= static_cast<int>(NodeFault::kRebooting); ++each) {
    if (draw() < 0.5) chaos_.faults.push_back(static_cast<NodeFault>(each));
  }
  for (int each = 0; each <= static_cast<int>(RepairEvent::kUnreadableBook); ++each) {
    if (draw() < 0.4) chaos_.events.push_back(static_cast<RepairEvent>(each));
  }
  if (focus == nullptr) return;
  chaos_ = RepairChaos{.faults = {NodeFault::kDead}, .events = {RepairEvent::kFault}};
  focus(chaos_);
}

RepairWorld::~RepairWorld() {
  loop_.drop_tasks();
}

// ---- The state of a machine ---------------------------------------------------------------------------------------

bool RepairWorld::has(const RepairMachine& machine, NodeFault fault) const {
  return machine.fault == fault && now() >= machine.fault_from;
}

bool RepairWorld::is_in_outage(const RepairMachine& machine) const {
  return now() < outage_until_ && (machine.zone == outage_ || machine.role == outage_);
}

bool RepairWorld::is_up(const RepairMachine& machine) const {
  return now() >= machine.booted && !is_in_outage(machine) && !has(machine, NodeFault::kDead) &&
         !has(machine, NodeFault::kRebooting);
}

// As etcd's leader sees it.
bool RepairWorld::works(const RepairMachine& machine) const {
  if (!is_up(machine) || has(machine, NodeFault::kDisk) || has(machine, NodeFault::kCutOff)) return false;
  return machine.is_member() || !(has(machine, NodeFault::kAgentDead) || has(machine, NodeFault::kErased));
}

bool RepairWorld::runs_docker(const RepairMachine& machine) const {
  return chaos_.has_swarm && is_up(machine) && !has(machine, NodeFault::kDockerDown) &&
         !has(machine, NodeFault::kErased) && (machine.is_member() || !has(machine, NodeFault::kDisk));
}

bool RepairWorld::is_in_swarm(const RepairMachine& machine) const {
  return machine.last_ready && (machine.is_member() || now() - *machine.last_ready < kEntryKept);
}

int RepairWorld::count(const std::function<bool(const RepairMachine&)>& condition) const {
  return static_cast<int>(
      std::ranges::count_if(machines_, [&](const RepairMachine* each) { return condition(*each); }));
}

int RepairWorld::voters() const {
  return count([](const RepairMachine& each) { return each.is_member() && each.has_run; });
}

bool RepairWorld::swarm_has_quorum() const {
  return count([&](const RepairMachine& each) { return each.is_member() && each.has_run && runs_docker(each); }) >
         voters() / 2;
}

RepairMachine* RepairWorld::find(const std::string& id) const {
  const auto found = std::ranges::find(machines_, id, &RepairMachine::id);
  return found == machines_.end() ? nullptr : *found;
}

RepairRecord RepairWorld::record() const {
  return object_.empty() ? RepairRecord() : *from_text<RepairRecord>(object_);
}

DiskBook RepairWorld::book() const {
  DiskBook book;
  for (const RepairMachine* each : machines_) {
    if (each->has_given_disk || each == taker_) book.orders[each->id] = {1};
    if (!each->has_data) continue;
    KeptDisk& disk = book.disks.emplace_back();
    disk.volume = "vol-" + each->id;
    disk.place = Place(each->id);
    disk.is_protected = each->is_kept;
    if (each != giver_) continue;
    disk.state = DiskState::kMoving;
    disk.move.successor = taker_->id;
  }
  return book;
}

bool RepairWorld::has_data_at_risk(const RepairMachine& machine) const {
  return machine.has_folder || (machine.has_data && !machine.is_kept);
}

// ---- Invariants ---------------------------------------------------------------------------------------------------

std::vector<std::string> RepairWorld::protections_of(const RepairMachine& machine) const {
  if (works(machine)) return {kWorks};
  std::vector<std::string> found;
  const auto add = [&](bool holds, const char* why) {
    if (holds) found.emplace_back(why);
  };
  add(is_up(machine) && has(machine, NodeFault::kCutOff), "it is only cut off from the leader");
  add(is_up(machine) && has(machine, NodeFault::kErased), "only its registry entry is missing");
  add(machine.fault == NodeFault::kRebooting, "it reboots by the lock");
  add(has_data_at_risk(machine), "it has a volume");
  add(machine.has_data && is_up(machine) && has(machine, NodeFault::kDisk), "its kept disk is the fault");
  add(machine.has_data && now() < unreadable_until_, "nothing shows that its disk is kept");
  add(&machine == giver_ || &machine == taker_, "it is in a handover");
  add(paused_ == kAllNodes || paused_ == machine.id, "auto-repair is paused");
  add(now() < roll_until_, "a roll is running");
  add(now() < restore_until_, "etcd is being restored");
  add(now() < suspended_until_, "its group has suspended ReplaceUnhealthy");
  add(is_in_outage(machine) &&
          count([&](const RepairMachine& each) { return is_in_outage(each) && !each.terminating_since; }) >= 2,
      "its whole zone or group is cut off");
  if (!machine.is_member()) return found;
  const auto others = [&](bool (RepairWorld::*serves)(const RepairMachine&) const) {
    return count([&](const RepairMachine& each) {
      return &each != &machine && each.is_member() && each.has_run && (this->*serves)(each) &&
             each.fault != NodeFault::kRebooting && !each.terminating_since;
    });
  };
  add(others(&RepairWorld::works) <= voters() / 2, "the other members are no quorum of etcd");
  add(chaos_.has_swarm && others(&RepairWorld::runs_docker) <= voters() / 2,
      "the other managers are no quorum of the swarm");
  return found;
}

void RepairWorld::mark(const std::string& id) {
  RepairMachine* machine = find(id);
  if (machine == nullptr) return;
  const auto forbid = [&](const std::string& why) { violated(id + " was marked unhealthy although " + why); };
  const std::vector<std::string> present = protections_of(*machine);  // one may have ended since the last tick
  for (const auto& [why, since] : machine->protections) {
    if (now() - since >= kSlack && std::ranges::count(present, why) > 0) forbid(why);
  }
  if (count([&](const RepairMachine& each) { return each.is_marked && &each != machine; }) > 0)
    forbid("another node is being replaced");
  if (awaited_.contains(machine->role) && !machine->is_marked) forbid("the last successor never worked");
  if (!machine->has_run && now() - machine->launched < 14min) forbid("it is still booting");
  if (!works(*machine) && machine->last_steady && now() - *machine->last_steady < 4min)
    forbid("it failed only a moment ago");
  say(id + " is marked unhealthy");
  machine->is_marked = true;
  awaited_[machine->role] = now();
  ++replacements_;
}

// After the calm, a node that is still broken must be one that only an operator may replace, and the record says so.
void RepairWorld::check_the_end() {
  if (leader_ == nullptr || leader_->is_old) return;
  const RepairRecord last = record();
  for (const RepairMachine* machine : machines_) {
    if (works(*machine) || now() - machine->launched < 30min || machine->terminating_since) continue;
    const auto entry = std::ranges::find(last.failed, machine->id, &FailedNode::instance);
    const RepairHold hold = entry == last.failed.end() ? RepairHold::kNone : entry->hold;
    const bool keeps_data = has_data_at_risk(*machine) || (machine->has_data && has(*machine, NodeFault::kDisk));
    const bool needs_operator = (hold == RepairHold::kVolumes && keeps_data) ||
                                (hold == RepairHold::kDataUnknown && machine->has_run) || hold == RepairHold::kOutage ||
                                (hold == RepairHold::kSwarmQuorum && !swarm_has_quorum());
    if (!needs_operator) violated(machine->id + " was never replaced: " + to_string(hold));
  }
  if (last_request_ - last_failure_ > 5min && now() - last_request_ < 30min)
    violated("a steady cluster sends requests to the bucket");
}

// ---- The world ----------------------------------------------------------------------------------------------------

void RepairWorld::launch(const std::string& role) {
  RepairMachine& machine = all_.emplace_back();
  machine.id = role + "-" + std::to_string(all_.size());
  machine.role = role;
  machine.zone = "zone-" + std::to_string(all_.size() % 3);
  machine.launched = now();
  machine.booted = now() < bad_image_until_ ? kForever : now() + draw_duration(30, draw() < 0.2 ? 780 : 120);
  machine.is_old = draw() < chaos_.old_agents;
  machines_.push_back(&machine);
  say("launched " + machine.id + " in " + machine.zone);
}

void RepairWorld::start_agent(RepairMachine& machine) {
  ++machine.incarnation;
  if (machine.is_member() && !machine.is_old && is_up(machine))
    loop_.spawn(agents_.emplace_back(std::make_unique<Agent>(*this, machine))->run());
}

void RepairWorld::run_groups() {
  std::erase_if(machines_, [&](RepairMachine* each) {
    if (each->is_marked && !each->terminating_since && now() >= suspended_until_) each->terminating_since = now();
    const bool is_gone = each->terminating_since && now() - *each->terminating_since >= kHookTimeout;
    if (is_gone) ++each->incarnation;
    if (is_gone && leader_ == each) leader_ = nullptr;
    return is_gone;
  });
  for (const auto& [role, desired] : {std::pair("etcd", chaos_.members), std::pair("worker", chaos_.workers)}) {
    const std::string name = role;
    while (count([&](const RepairMachine& each) { return each.role == name && !each.terminating_since; }) < desired)
      launch(name);
  }
}

void RepairWorld::elect() {
  std::vector<const RepairMachine*> able;
  for (const RepairMachine* each : machines_) {
    if (each->is_member() && each->has_run && works(*each) && each->frozen_until <= now()) able.push_back(each);
  }
  if (std::ssize(able) <= voters() / 2) able.clear();
  if (std::ranges::count(able, leader_) > 0) return;
  leader_ = able.empty() ? nullptr : able[static_cast<size_t>(draw_below(static_cast<int>(able.size())))];
  if (leader_ != nullptr) say(leader_->id + " leads");
}

void RepairWorld::tick() {
  if (giver_ != nullptr && (now() >= handover_until_ || giver_->terminating_since || taker_->terminating_since))
    end_handover();
  run_groups();
  for (RepairMachine* each : machines_) {
    if (each->fault != NodeFault::kNone && now() >= each->fault_until) each->fault = NodeFault::kNone;
    // An even incarnation is a node that is switched off.
    const bool is_on = now() >= each->booted && !has(*each, NodeFault::kDead) && !has(*each, NodeFault::kRebooting);
    if (is_on != (each->incarnation % 2 == 1) && (!is_on || is_up(*each))) start_agent(*each);
    each->has_run = each->has_run || is_up(*each);
    if (runs_docker(*each)) each->last_ready = now();
    const auto awaited = awaited_.find(each->role);
    if (awaited != awaited_.end() && works(*each) && each->launched > awaited->second - kSlack) awaited_.erase(awaited);
  }
  elect();
  for (RepairMachine* each : machines_) {
    std::map<std::string, Duration> protections;
    for (const std::string& why : protections_of(*each))
      protections[why] = each->protections.contains(why) ? each->protections[why] : now();
    each->protections = std::move(protections);
    if (!works(*each) || each->terminating_since) last_failure_ = now();
    if (works(*each) && now() - each->protections[kWorks] >= 4min) each->last_steady = now();
  }
}

void RepairWorld::break_node(RepairMachine& machine, NodeFault fault, Duration after) {
  if (machine.fault != NodeFault::kNone || !works(machine)) return;
  if (machine.is_member() && (fault == NodeFault::kErased || fault == NodeFault::kAgentDead)) return;
  const bool may_stay = fault == NodeFault::kDead || fault == NodeFault::kAgentDead || fault == NodeFault::kDisk;
  machine.fault = fault;
  machine.fault_from = now() + (fault == NodeFault::kRebooting ? draw_duration(0, 600) : after);
  machine.fault_until = may_stay && draw() < 0.7 ? kForever : machine.fault_from + draw_duration(30, 1800);
  say(machine.id + " gets fault " + std::to_string(static_cast<int>(fault)));
}

void RepairWorld::begin_handover(RepairMachine& giver, Duration until) {
  const auto taker = std::ranges::find_if(machines_, [&](const RepairMachine* each) {
    return !each->is_member() && !each->has_data && works(*each) && !each->terminating_since && !each->is_marked;
  });
  if (giver_ != nullptr || !giver.is_kept || !works(giver) || giver.terminating_since || taker == machines_.end())
    return;
  giver_ = &giver;
  taker_ = *taker;
  handover_until_ = until;
  say(giver.id + " hands its disk to " + taker_->id);
  if (draw() < 0.7) break_node(draw() < 0.5 ? giver : *taker_, NodeFault::kDead, 0s);
}

void RepairWorld::end_handover() {
  if (works(*taker_) && runs_docker(*taker_) && swarm_has_quorum()) {
    taker_->has_data = taker_->is_kept = giver_->has_given_disk = true;
    giver_->has_data = giver_->is_kept = taker_->has_given_disk = false;
  }
  giver_ = taker_ = nullptr;
}

void RepairWorld::edit_record(const std::function<void(RepairRecord&)>& edit) {
  RepairRecord changed = record();
  edit(changed);
  object_ = to_text(changed);
  ++etag_;
}

void RepairWorld::inject(RepairEvent event) {
  ++faults_;
  RepairMachine& machine = *machines_[static_cast<size_t>(draw_below(static_cast<int>(machines_.size())))];
  const Duration until = now() + draw_duration(60, 2400);
  say("event " + std::to_string(static_cast<int>(event)) + " at " + machine.id);
  switch (event) {
    case RepairEvent::kFault:
      return break_node(machine, chaos_.faults[static_cast<size_t>(draw_below(static_cast<int>(chaos_.faults.size())))],
                        0s);
    case RepairEvent::kVolume:
    case RepairEvent::kKeptDisk:
      if (machine.is_member() || !works(machine) || !runs_docker(machine) || !swarm_has_quorum()) return;
      if (machine.has_given_disk || &machine == taker_) return;
      if (event == RepairEvent::kKeptDisk) {
        machine.has_folder = machine.has_folder || (!machine.has_data && draw() < 0.2);
        machine.is_kept = true;
      }
      machine.has_data = true;
      if (draw() < 0.5) break_node(machine, NodeFault::kDead, draw_duration(0, 60));
      return;
    case RepairEvent::kHandover:
      return begin_handover(machine, until);
    case RepairEvent::kUnreadableBook:
      unreadable_until_ = until;
      return;
    case RepairEvent::kOutage:
      if (now() < outage_until_) return;
      outage_ = draw() < 0.7 ? machine.zone : "worker";
      outage_until_ = until;
      return;
    case RepairEvent::kElection:
      leader_ = nullptr;
      return;
    case RepairEvent::kAgentRestart:
      if (!is_up(machine) || machine.incarnation % 2 == 0) return;
      ++machine.incarnation;
      return start_agent(machine);
    case RepairEvent::kFreeze:
      machine.frozen_until = now() + draw_duration(10, 900);
      return;
    case RepairEvent::kBadImage:
      bad_image_until_ = std::min(until + 1h, kChaosLasts);
      return;
    case RepairEvent::kPause:
      if (!paused_.empty()) return;
      paused_ = draw() < 0.5 ? kAllNodes : machine.id;
      return edit_record([&](RepairRecord& record) { record.pauses[paused_] = {}; });
    case RepairEvent::kResume:
      paused_.clear();
      // The operator accepts that another node is replaced, but only after a failure that the record shows.
      for (const NodeReplacement& each : record().replacements) {
        if (each.state == NodeReplacement::State::kFailed) awaited_.erase(each.role);
      }
      return edit_record(resume_repairs);
    case RepairEvent::kRoll:
      roll_until_ = until;
      return;
    case RepairEvent::kRestore:
      restore_until_ = until;
      return;
    case RepairEvent::kSuspension:
      suspended_until_ = until;
      return;
    case RepairEvent::kDenial:
      denied_until_ = until;
      return;
    case RepairEvent::kTermination:
      if (!machine.terminating_since) machine.terminating_since = now();
      return;
  }
}

Task<void> RepairWorld::play() {
  Duration next_event = 5min;
  while (!over_ && now() < kChaosLasts + kCalmLasts) {
    tick();
    calm_ = now() >= kChaosLasts;
    if (now() >= next_event && !calm_) {
      inject(chaos_.events[static_cast<size_t>(draw_below(static_cast<int>(chaos_.events.size())))]);
      next_event = now() + draw_duration(0, 900 / chaos_.pace);
    } else if (now() >= next_event) {
      inject(RepairEvent::kResume);
      next_event = now() + 10min;
    }
    co_await loop_.sleep(kTick);
  }
  if (!over_) check_the_end();
}

std::vector<std::string> RepairWorld::run() {
  loop_.run(play());
  return violations_;
}

}  // namespace terrace::simulation
