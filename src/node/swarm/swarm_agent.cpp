#include "node/swarm/swarm_agent.h"

#include <fmt/format.h>

#include "node/runtime/duty.h"

namespace terrace::node {

namespace {

using Kind = SwarmStep::Kind;

constexpr Duration kLook = std::chrono::seconds(2);
constexpr Duration kAfterStep = std::chrono::milliseconds(200);
constexpr Duration kGroupLook = std::chrono::seconds(5);

}  // namespace

SwarmAgent::SwarmAgent(const Parts& parts, SwarmPolicy policy, std::string instance, std::string address)
    : parts_(parts), policy_(policy), instance_(std::move(instance)), address_(std::move(address)) {}

Task<void> SwarmAgent::run() {
  if (parts_.group != nullptr) parts_.loop.spawn(follow_group());
  while (!ended_) {
    const Status<std::string> stepped = co_await caught(round());
    if (!stepped.ok()) check(stepped);
    const bool rests = step_.kind == Kind::kWait || step_.kind == Kind::kKeep || !error_.empty();
    Duration pause = rests ? kLook : kAfterStep;
    co_await parts_.loop.sleep(pause);
  }
}

Task<void> SwarmAgent::round() {
  (void)co_await step();
}

Task<void> SwarmAgent::follow_group() {
  while (!ended_) {
    co_await contained(parts_.log, look_at_group());
    Duration pause = kGroupLook;
    co_await parts_.loop.sleep(pause);
  }
}

Task<void> SwarmAgent::look_at_group() {
  const Result<GroupView, std::string> group = co_await parts_.group->list();
  if (!group.ok()) co_return;
  // Everybody who is, or was, a manager or about to be one.
  std::map<std::string, std::string> watched;
  if (seen_.state) {
    watched = seen_.state->managers;
    if (!seen_.state->forming.empty()) watched.emplace(seen_.state->forming, "");
  }
  for (const SwarmEntry& each : seen_.engine.entries) {
    const auto role = each.labels.find("role");
    const auto label = each.labels.find("instance");
    if (role != each.labels.end() && role->second == "etcd" && label != each.labels.end())
      watched.emplace(label->second, each.address);
  }
  std::vector<Member> members;
  for (const auto& [name, address] : watched) {
    Member member;
    member.name = name;
    member.address = address;
    member.healthy = seen_.find(name) != nullptr;
    members.push_back(std::move(member));
  }
  const Policy policy;
  absences_.observe(*group, instance_, members, policy, parts_.loop.clock().monotonic());
}

void SwarmAgent::check(const Status<std::string>& status) {
  if (!status.ok()) error_ = status.error();
  complaints_.check(to_string(step_.kind), status);
}

// What an engine is that does not answer, or that is starting, is what it was.
Task<void> SwarmAgent::tell() {
  const Engine& engine = view_.engine;
  const bool is_settled = !engine.in_swarm() || engine.state == Engine::State::kActive || engine.manager;
  if (view_.docker_answers && is_settled)
    claim_ = SwarmClaim{view_.record.value_or(SwarmRecord{}), engine.node, engine.manager};
  const SwarmStanding standing{claim_, leaving_};
  if (told_ == standing) co_return;
  const Status<std::string> told = co_await parts_.registry.tell(standing);
  if (told.ok()) told_ = standing;
}

Task<void> SwarmAgent::observe() {
  view_ = SwarmView{};
  view_.me = instance_;
  view_.address = address_;
  view_.is_etcd = parts_.group != nullptr;
  view_.leaving = leaving_;
  // The engine first: a call may take it many seconds, and what etcd says shall be new.
  const Result<Engine, std::string> engine = co_await parts_.engine.look();
  const Result<std::optional<SwarmRecord>, std::string> record = parts_.engine.record();
  view_.docker_answers = engine.ok() && record.ok();
  if (view_.docker_answers) {
    view_.engine = *engine;
    if (engine->in_swarm()) view_.record = *record;
  }
  co_await tell();
  const Result<SwarmRegistry::Look, std::string> registry = co_await parts_.registry.read();
  view_.etcd_answers = registry.ok();
  if (registry.ok()) {
    view_.state = registry->state;
    view_.revision = registry->revision;
    view_.peers = registry->peers;
    // etcd may have gone back to a snapshot, in which this node says what it said then.
    const SwarmPeer* mine = view_.find(instance_);
    if (mine != nullptr && told_ != static_cast<const SwarmStanding&>(*mine)) told_.reset();
  }
  const Policy policy;
  if (view_.state) {
    for (const auto& [instance, address] : view_.state->managers)
      if (absences_.gone(instance, policy)) view_.gone.insert(instance);
    if (absences_.gone(view_.state->forming, policy)) view_.gone.insert(view_.state->forming);
  }
  for (const SwarmEntry& each : view_.engine.entries) {
    const auto label = each.labels.find("instance");
    if (label != each.labels.end() && absences_.gone(label->second, policy)) view_.gone.insert(label->second);
  }
  memory_.observe(policy_, parts_.loop.clock().monotonic(), &view_);
}

Task<SwarmStep> SwarmAgent::step() {
  error_.clear();
  co_await observe();
  seen_ = view_;
  step_ = decide(policy_, view_);
  if (const std::string say = fmt::format("{}: {}", to_string(step_.kind), step_.why); say != said_) {
    said_ = say;
    parts_.log.write(LogLevel::kInfo, say);
  }
  const SwarmStep step = step_;
  co_await perform(step);
  keeps_ = view_.engine.leads() && view_.etcd_answers;
  co_return step;
}

Task<void> SwarmAgent::perform(SwarmStep step) {
  switch (step.kind) {
    case Kind::kWait:
      break;
    case Kind::kWrite: {
      const Result<bool, std::string> written = co_await parts_.registry.write(step.state, view_.revision);
      // Where another node was quicker the next look sees what it wrote.
      if (!written.ok()) check(Failure{written.error()});
      break;
    }
    case Kind::kRecord:
      check(parts_.engine.write_record(step.record));
      break;
    case Kind::kInit: {
      const Status<std::string> begun = co_await parts_.engine.init(false);
      check(begun);
      if (!begun.ok()) break;
      const Result<Engine, std::string> engine = co_await parts_.engine.look();
      if (!engine.ok() || engine->swarm.empty()) break;  // it is begun again
      step.record.id = engine->swarm;
      check(parts_.engine.write_record(step.record));
      break;
    }
    case Kind::kForce: {
      if (!policy_.form_until_forced) {
        SwarmState state = *view_.state;
        state.forming.clear();
        state.managers = {{instance_, address_}};
        (void)co_await parts_.registry.write(state, view_.revision);
      }
      const Status<std::string> forced = co_await parts_.engine.init(true);
      check(forced);
      if (forced.ok()) check(parts_.engine.write_record(step.record));
      break;
    }
    case Kind::kJoin: {
      const std::string token = view_.state->token;
      const Status<std::string> joined = co_await parts_.engine.join(step.addresses, token);
      check(joined);
      if (joined.ok()) {
        check(parts_.engine.write_record(step.record));
      } else {
        // An engine goes on trying by itself, at an address that may be dead.
        (void)co_await parts_.engine.leave();
      }
      break;
    }
    case Kind::kLeave: {
      const Status<std::string> left = co_await parts_.engine.leave();
      check(left);
      break;
    }
    case Kind::kRemove: {
      const Status<std::string> removed = co_await parts_.engine.remove(step.entry.id);
      check(removed);
      break;
    }
    case Kind::kChange: {
      const Status<std::string> changed = co_await parts_.engine.change(step.entry);
      check(changed);
      break;
    }
    case Kind::kKeep: {
      if (!parts_.applications) break;
      const bool first = !keeps_;
      Task<void> round = parts_.applications(first);
      const Status<std::string> done = co_await caught(std::move(round));
      if (!done.ok()) parts_.log.write(LogLevel::kError, "the applications: " + done.error());
      break;
    }
  }
}

}  // namespace terrace::node
