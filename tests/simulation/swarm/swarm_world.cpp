#include "simulation/swarm/swarm_world.h"

#include <algorithm>

#include "node/swarm/swarm_documents.h"
#include "simulation/swarm/swarm_effects.h"

namespace terrace::simulation {

using node::SwarmPeer;

namespace {
constexpr Duration kChaosLasts = std::chrono::minutes(12);
constexpr Duration kLease = std::chrono::seconds(60);
constexpr Duration kRenewal = std::chrono::seconds(15);
}  // namespace

struct SwarmWorld::Agent {
  Agent(SwarmWorld& world, SwarmMachine& machine)
      : effects(world, machine),
        log(world, machine.id),
        agent(node::SwarmAgent::Parts{world.loop_, effects, effects, effects,
                                      machine.role == "etcd" ? &effects : nullptr, log,
                                      [&world, &machine](bool became_leader) {
                                        return world.reconcile_applications(machine, became_leader);
                                      }},
              world.policy_, machine.id, machine.address) {}
  SwarmEffects effects;
  TraceLog log;
  node::SwarmAgent agent;
};

SwarmWorld::SwarmWorld(uint64_t seed, node::SwarmPolicy policy, bool trace, void (*focus)(SwarmChaos&))
    : Scenario(seed, trace), policy_(policy) {
  draw_chaos();
  if (focus != nullptr) focus(chaos);
}

SwarmWorld::~SwarmWorld() = default;

Task<void> SwarmWorld::reconcile_applications(SwarmMachine& /*machine*/, bool /*became_leader*/) {
  co_return;
}

// Enables only some faults for each seed, so that faults that mask each other also occur alone.
void SwarmWorld::draw_chaos() {
  const auto maybe = [&](double chance) { return draw() < chance; };
  const int sizes[] = {1, 3, 3, 3, 3, 5};
  chaos.managers = sizes[draw_below(6)];
  chaos.workers = draw_below(4);
  chaos.agent_crashes = maybe(0.6);
  chaos.power_cuts = maybe(0.5);
  chaos.replacements = maybe(0.5);
  chaos.same_addresses = maybe(0.4);
  chaos.lost_disks = maybe(0.3);
  chaos.freezes = maybe(0.4);
  chaos.cuts = maybe(0.4);
  chaos.etcd_outages = maybe(0.3);
  chaos.snapshots = maybe(0.2);
  chaos.glitches = maybe(0.3);
  chaos.departures = maybe(0.3);
  chaos.reboots = maybe(0.3);
  chaos.disasters = maybe(0.2);
  chaos.early = maybe(0.3);
  chaos.aws_outages = maybe(0.2);
  chaos.slow_terminations = maybe(0.3);
  if (maybe(0.15)) {
    chaos = SwarmChaos{chaos.managers, chaos.workers};
    chaos.guarded = true;
  }
  chaos.forger = maybe(chaos.guarded ? 0.7 : 0.3);
}

Task<void> SwarmWorld::travel(SwarmMachine& machine, uint64_t incarnation) {
  co_await loop_.sleep(draw_duration(0.001, 0.05));
  if (chaos.agent_crashes && !calm_ && machine.incarnation == incarnation && draw() < chaos.crash_chance) {
    ++faults_;
    say("the agent of " + machine.id + " crashes");
    ++machine.incarnation;
    loop_.spawn(restart(machine, machine.incarnation, draw_duration(0.5, 20)));
  }
  while (machine.incarnation == incarnation && machine.frozen_until > now())
    co_await loop_.sleep(machine.frozen_until - now());
  if (machine.incarnation != incarnation || !machine.alive || !machine.on) co_await never_;
}

Task<void> SwarmWorld::restart(SwarmMachine& machine, uint64_t incarnation, Duration after) {
  co_await loop_.sleep(after);
  if (!machine.alive || machine.incarnation != incarnation) co_return;
  if (!machine.on) {
    machine.on = true;
    machine.started = now();
    if (machine.data) machine.data->connected = false;
    say(machine.id + " is on again");
  }
  boot(machine);
}

SwarmMachine& SwarmWorld::launch(const std::string& role) {
  std::string free;
  for (const SwarmMachine& each : machines_) {
    if (chaos.same_addresses && each.role == role && machine_at(each.address) == nullptr) free = each.address;
  }
  SwarmMachine& machine = machines_.emplace_back();
  machine.id = "i-" + std::to_string(1000 - draw_below(900)) + "-" + std::to_string(next_instance_++);
  machine.role = role;
  machine.address = free.empty() ? "10.10.1." + std::to_string(next_instance_) : free;
  by_id_[machine.id] = by_address_[machine.address] = &machine;
  machine.started = now();
  say("launched " + machine.id + " at " + machine.address + " for " + role);
  boot(machine);
  return machine;
}

void SwarmWorld::boot(SwarmMachine& machine) {
  machine.agent_incarnation = ++machine.incarnation;
  machine.status = SwarmStatus{};
  Agent& agent = *agents_.emplace_back(std::make_unique<Agent>(*this, machine));
  machine.agent = &agent.agent;
  loop_.spawn(agent.agent.run());
}

void SwarmWorld::switch_off(SwarmMachine& machine, Duration downtime) {
  machine.on = false;
  ++machine.incarnation;
  say(machine.id + " is off");
  loop_.spawn(restart(machine, machine.incarnation, downtime));
}

void SwarmWorld::terminate(SwarmMachine& machine) {
  say("terminated " + machine.id);
  machine.alive = machine.on = false;
  ++machine.incarnation;
  machine.data.reset();
  machine.record.reset();
}

SwarmMachine* SwarmWorld::pick() {
  std::vector<SwarmMachine*> alive;
  for (SwarmMachine& each : machines_)
    if (each.alive && each.on) alive.push_back(&each);
  return alive.empty() ? nullptr : alive[static_cast<size_t>(draw_below(static_cast<int>(alive.size())))];
}

// ---- etcd, the agents and AWS ---------------------------------------------------------------------------------------

std::vector<SwarmPeer> SwarmWorld::registry() const {
  std::vector<SwarmPeer> peers;
  for (const auto& [instance, forged] : forged_)
    if (forged.until > now()) peers.push_back(forged.peer);
  for (const auto& [instance, registration] : registry_) {
    const auto forged = forged_.find(instance);
    if (registration.until > now() && (forged == forged_.end() || forged->second.until <= now()))
      peers.push_back(registration.peer);
  }
  return peers;
}

node::SwarmRegistry::Response SwarmWorld::ask(const SwarmMachine& from, const std::string& instance,
                                              const std::string& address) {
  const SwarmMachine* there = machine_at(address);
  const bool responds = there != nullptr && there->on && there->frozen_until <= now() && there->side == from.side &&
                        there->agent_incarnation == there->incarnation;
  if (!responds || there->id != instance) return {};
  return {node::Contact::kDirect, there->agent->status()};
}

void SwarmWorld::report(SwarmMachine& machine) {
  SwarmPeer peer;
  static_cast<SwarmStatus&>(peer) = machine.status;
  peer.instance = machine.id;
  peer.address = machine.address;
  peer.role = machine.role;
  peer.zone = "a";
  registry_[machine.id] = Registration{peer, now() + kLease, now()};
}

// Renews the node's lease. The node writes its entry again if it is missing, and after a while if it differs.
void SwarmWorld::renew(SwarmMachine& machine) {
  const auto registration = registry_.find(machine.id);
  if (registration == registry_.end() || registration->second.until <= now() ||
      now() - registration->second.checked >= kRenewal) {
    report(machine);
  } else {
    registration->second.until = now() + kLease;
  }
}

node::GroupListing SwarmWorld::listing() const {
  node::GroupListing listing{now(), {{"etcd", {}}}};
  for (const SwarmMachine& each : machines_) {
    const bool is_hidden = glitch_until_ > now() && glitch_ == each.id;
    const char* lifecycle = each.is_departing ? "Terminating:Wait" : "InService";
    if (each.alive && !is_hidden)
      listing.groups[each.role].instances.push_back({each.id, each.address, lifecycle, "a"});
  }
  return listing;
}

bool SwarmWorld::is_terminated(const std::string& instance) const {
  const auto found = by_id_.find(instance);
  return !chaos.slow_terminations && found != by_id_.end() && !found->second->alive;
}

// Counts the managers that still have their data, reachable or not. One that its group is terminating will not return.
size_t SwarmWorld::count_returning(const Raft& raft) const {
  return static_cast<size_t>(std::count_if(machines_.begin(), machines_.end(), [&](const SwarmMachine& each) {
    return each.alive && !each.is_departing && each.data && each.data->manager && each.data->raft.get() == &raft &&
           raft.members.contains(each.data->node);
  }));
}

// Checks that no node abandons managers that would have a quorum after returning.
void SwarmWorld::check_write(const SwarmMachine& machine, const SwarmState& next) {
  const bool begins = !next.forming.empty() && (!state_ || state_->forming != next.forming || state_->id != next.id);
  if (!begins) return;
  const std::vector<std::shared_ptr<Raft>> all = rafts();
  for (const std::shared_ptr<Raft>& raft : all) {
    const bool is_meant =
        next.id.empty() ? state_ && raft->swarm == state_->id : machine.data && machine.data->raft == raft;
    const size_t left = count_returning(*raft);
    if (is_meant && 2 * left > raft->members.size())
      violated(machine.id + (next.id.empty() ? " forms a new swarm" : " goes on alone") + " though " +
               std::to_string(left) + " of " + std::to_string(raft->members.size()) + " managers have their data");
  }
}

// Checks that nothing happens to a node that stays, where there is no fault.
void SwarmWorld::check_undisturbed(const SwarmMachine* machine, const std::string& event) {
  if (is_guarded_ && machine != nullptr && !machine->is_departing) violated(machine->id + event + " without a fault");
}

void SwarmWorld::accept_state(const SwarmMachine& machine, const std::string& text) {
  const Result<SwarmState> state = from_text<SwarmState>(text);
  if (!state.ok()) return;
  check_write(machine, *state);
  state_ = *state;
  if (!state->id.empty() && state->forming.empty()) snapshots_.emplace_back(*state, registry_);
}

void SwarmWorld::set_key(const std::string& text) {
  key_ = {text, text.empty() ? 0 : ++revision_};
}

bool SwarmWorld::write_key(SwarmMachine& machine, const std::string& text, uint64_t revision) {
  if (revision != key_.revision) return false;
  if (!stored_texts_.contains(text)) accept_state(machine, text);
  set_key(text);
  return true;
}

bool SwarmWorld::write_object(SwarmMachine& machine, const std::string& text, const std::string& etag) {
  if (machine.role != "etcd") violated(machine.id + " is a worker, and writes to the bucket");
  if (etag != (object_ ? object_->etag : "")) return false;
  accept_state(machine, text);
  stored_texts_.insert(text);
  object_ = StoredObject{text, text};  // as in S3, the same content has the same ETag
  return true;
}

// ---- Events ---------------------------------------------------------------------------------------------------------

Task<void> SwarmWorld::autoscale() {
  const std::pair<std::string, int> groups[] = {{"etcd", chaos.managers}, {"worker", chaos.workers}};
  while (!over_) {
    for (const auto& [role, size] : groups) {
      const auto alive = std::count_if(machines_.begin(), machines_.end(),
                                       [&](const SwarmMachine& each) { return each.alive && each.role == role; });
      if (alive < size) {
        if (now() > Duration{0} && draw() < 0.7) co_await loop_.sleep(draw_duration(1, 20));
        launch(role);
      }
    }
    co_await loop_.sleep(draw_duration(0.5, 2));
  }
}

// Drains a node for a scale-in or a reboot, then terminates or reboots it.
Task<void> SwarmWorld::depart(SwarmMachine& machine, uint64_t incarnation, Leaving why) {
  say(machine.id + " is to go: " + to_string(why));
  if (why == Leaving::kScaleIn) machine.is_departing = true;
  const Duration limit = now() + std::chrono::minutes(4);
  while (now() < limit && machine.alive && machine.incarnation == incarnation) {
    machine.agent->leave_for(why);
    co_await loop_.sleep(std::chrono::seconds(5));
    const bool has_left = machine.role == "etcd" ? !machine.data : draw() < 0.2;
    if (has_left || why == Leaving::kReboot) break;
  }
  if (!machine.alive) co_return;
  if (why == Leaving::kReboot) {
    if (machine.on) switch_off(machine, draw_duration(5, 60));
  } else {
    terminate(machine);
  }
}

void SwarmWorld::inject_fault() {
  SwarmMachine* victim = pick();
  if (victim == nullptr) return;
  switch (draw_below(15)) {
    case 0:
      if (!chaos.power_cuts) return;
      switch_off(*victim, draw_duration(2, draw() < 0.3 ? 400 : 40));
      break;
    case 1:
      if (!chaos.power_cuts || draw() < 0.7) return;
      say("the power fails");
      for (SwarmMachine& each : machines_)
        if (each.alive && each.on) switch_off(each, draw_duration(2, 60));
      break;
    case 2:
      if (!chaos.replacements) return;
      terminate(*victim);
      break;
    case 3:
      if (!chaos.lost_disks) return;
      say(victim->id + " loses its disk");
      victim->data.reset();
      victim->record.reset();
      switch_off(*victim, draw_duration(2, 30));
      break;
    case 4:
      if (!chaos.freezes) return;
      victim->frozen_until = now() + draw_duration(1, draw() < 0.3 ? 400 : 60);
      say("froze " + victim->id);
      break;
    case 5:
      if (!chaos.cuts) return;
      for (SwarmMachine& each : machines_) each.side = draw() < 0.3 ? 1 : 0;
      say("cut the network");
      break;
    case 6:
      for (SwarmMachine& each : machines_) each.side = 0;
      say("healed the network");
      break;
    case 7:
      if (!chaos.etcd_outages) return;
      etcd_down_until_ = now() + draw_duration(5, 120);
      say("etcd is away");
      break;
    case 8: {
      if (!chaos.snapshots || snapshots_.empty() || draw() < 0.5) return;
      const auto& [state, registrations] =
          snapshots_[static_cast<size_t>(draw_below(static_cast<int>(snapshots_.size())))];
      if (!object_ || object_->body == to_text(SwarmObject())) state_ = state;
      set_key(to_text(state));
      registry_ = registrations;
      for (auto& [instance, registration] : registry_) registration = {registration.peer, now() + kLease, now()};
      etcd_down_until_ = now() + draw_duration(5, 60);
      say("etcd goes back to a snapshot, of generation " + std::to_string(state.generation));
      break;
    }
    case 9:
      if (!chaos.glitches) return;
      glitch_ = victim->id;
      glitch_until_ = now() + draw_duration(2, 15);
      say("listings lack " + victim->id);
      break;
    case 10:
      if (!chaos.departures) return;
      loop_.spawn(depart(*victim, victim->incarnation, Leaving::kScaleIn));
      break;
    case 11:
      if (!chaos.reboots) return;
      loop_.spawn(depart(*victim, victim->incarnation, Leaving::kReboot));
      break;
    case 12:
      if (!chaos.disasters || draw() < 0.5) return;
      say("a disaster");
      for (SwarmMachine& each : machines_)
        if (each.alive && each.role == "etcd" && draw() < 0.7) terminate(each);
      break;
    case 13:
      if (!chaos.replacements || !chaos.power_cuts) return;
      // Keeps a worker off for so long that all managers may be replaced meanwhile.
      for (SwarmMachine& each : machines_) {
        if (!each.alive || !each.on || each.role == "etcd") continue;
        switch_off(each, draw_duration(200, 500));
        break;
      }
      break;
    case 14:
      if (chaos.removed_entries && victim->role != "etcd" && victim->data && victim->data->raft != nullptr) {
        say("an operator removes the entry of " + victim->id);
        victim->data->raft->entries.erase(victim->data->node);
        break;
      }
      if (!chaos.aws_outages) return;
      aws_down_until_ = now() + draw_duration(5, 120);
      say("AWS is unreachable");
      break;
  }
  ++faults_;
}

Task<void> SwarmWorld::inject_faults() {
  if (!chaos.early) co_await loop_.sleep(std::chrono::seconds(90));
  while (now() < kChaosLasts && !over_) {
    co_await loop_.sleep(draw_duration(0.5, 60 / chaos.pace));
    inject_fault();
  }
  say("calm");
  calm_ = true;
  for (SwarmMachine& each : machines_) {
    each.side = 0;
    each.frozen_until = Duration{0};
  }
  etcd_down_until_ = aws_down_until_ = glitch_until_ = Duration{0};
}

bool SwarmWorld::settled() {
  std::shared_ptr<Raft> raft;
  size_t managers = 0;
  size_t nodes = 0;
  for (const SwarmMachine& each : machines_) {
    if (!each.alive) continue;
    if (!is_up(each) || !each.data || each.data->raft == nullptr || !each.data->connected) return false;
    if (raft != nullptr && raft != each.data->raft) return false;
    raft = each.data->raft;
    const auto entry = raft->entries.find(each.data->node);
    const bool is_manager = each.role == "etcd";
    if (entry == raft->entries.end() || entry->second.drained != is_manager) return false;
    if (raft->members.contains(each.data->node) != is_manager) return false;
    ++nodes;
    if (is_manager) ++managers;
  }
  if (raft == nullptr || static_cast<int>(managers) != chaos.managers || leader(*raft) == nullptr) return false;
  if (raft->entries.size() != nodes || raft->members.size() != managers) return false;
  // In the end the bucket has the state, and etcd a copy.
  if (!object_ || object_->body != key_.text) return false;
  return state_ && state_->id == raft->swarm && state_->forming.empty() && state_->orphans.empty() &&
         state_->managers.size() == managers;
}

std::string SwarmWorld::describe() {
  std::string text;
  if (state_)
    text += "\n    etcd: " + state_->id + " forming " + state_->forming + ", generation " +
            std::to_string(state_->generation);
  for (const SwarmMachine& each : machines_) {
    if (!each.alive) continue;
    text += "\n    " + each.id + " " + each.role + (each.on ? "" : " is off");
    if (each.data) text += " " + each.data->node + (each.data->manager ? " (manager)" : "");
    if (each.data && each.data->raft != nullptr) text += " of " + each.data->raft->swarm;
    if (each.agent != nullptr)
      text += ": " + std::string(to_string(each.agent->last().kind)) + ": " + each.agent->last().why + " " +
              each.agent->error();
  }
  return text;
}

Task<void> SwarmWorld::play() {
  if (chaos.forger) loop_.spawn(forge());
  loop_.spawn(autoscale());
  loop_.spawn(heartbeat());
  loop_.spawn(inject_faults());
  const Duration end = kChaosLasts + chaos.calm;
  bool done = false;
  while (!over_ && now() < end) {
    co_await loop_.sleep(std::chrono::seconds(3));
    is_guarded_ = chaos.guarded && now() > std::chrono::seconds(60);
    if (!calm_ || !settled()) continue;
    done = true;
    break;
  }
  if (!over_ && !done) violated("not every node is in one swarm and in its part in the end" + describe());
  over_ = true;
}

std::vector<std::string> SwarmWorld::run() {
  loop_.run(play());
  return violations_;
}

}  // namespace terrace::simulation
