#include "node/swarm/swarm_agent.h"

#include <fmt/format.h>

#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

using Kind = SwarmStep::Kind;

constexpr Duration kPollInterval = std::chrono::seconds(2);
constexpr Duration kPauseAfterStep = std::chrono::milliseconds(200);
constexpr Duration kGroupPollInterval = std::chrono::seconds(5);

}  // namespace

SwarmAgent::SwarmAgent(const Parts& parts, SwarmPolicy policy, std::string instance, std::string address)
    : parts_(parts), policy_(policy), instance_(std::move(instance)), address_(std::move(address)) {}

Task<void> SwarmAgent::run() {
  if (parts_.group != nullptr) parts_.loop.spawn(watch_group());
  while (!ended_) {
    const Status<std::string> stepped = co_await catch_exceptions(reconcile());
    if (!stepped.ok()) check(stepped);
    const bool is_idle = step_.kind == Kind::kWait || step_.kind == Kind::kReconcile || !error_.empty();
    Duration pause = is_idle ? kPollInterval : kPauseAfterStep;
    co_await parts_.loop.sleep(pause);
  }
}

Task<void> SwarmAgent::reconcile() {
  (void)co_await step();
}

Task<void> SwarmAgent::watch_group() {
  while (!ended_) {
    co_await log_exceptions(parts_.log, poll_group());
    Duration pause = kGroupPollInterval;
    co_await parts_.loop.sleep(pause);
  }
}

Task<void> SwarmAgent::poll_group() {
  const Result<GroupView, std::string> group = co_await parts_.group->list();
  if (!group.ok()) co_return;
  // Watches every instance that is, was or will be a manager.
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
  warnings_.check(to_string(step_.kind), status);
}

// Reports this node's status. An engine that is starting or does not respond keeps its last membership.
Task<void> SwarmAgent::report() {
  const Engine& engine = view_.engine;
  const bool is_settled = !engine.in_swarm() || engine.state == Engine::State::kActive || engine.manager;
  if (view_.docker_responds && is_settled)
    membership_ = SwarmMembership{view_.record.value_or(SwarmRecord{}), engine.node, engine.manager};
  const SwarmStatus status{membership_, leaving_};
  if (reported_ == status) co_return;
  const Status<std::string> reported = co_await parts_.registry.report(status);
  if (reported.ok()) reported_ = status;
}

Task<void> SwarmAgent::observe() {
  view_ = SwarmView{};
  view_.me = instance_;
  view_.address = address_;
  view_.is_etcd = parts_.group != nullptr;
  view_.leaving = leaving_;
  // Polls the engine first: that can take many seconds, and the data from etcd must be fresh.
  const Result<Engine, std::string> engine = co_await parts_.engine.poll();
  const Result<std::optional<SwarmRecord>, std::string> record = parts_.engine.record();
  view_.docker_responds = engine.ok() && record.ok();
  if (view_.docker_responds) {
    view_.engine = *engine;
    if (engine->in_swarm()) view_.record = *record;
  }
  co_await report();
  const Result<SwarmRegistry::Contents, std::string> registry = co_await parts_.registry.read();
  view_.etcd_responds = registry.ok();
  if (registry.ok()) {
    view_.state = registry->state;
    view_.revision = registry->revision;
    view_.peers = registry->peers;
    // After a restore, etcd may hold an old status of this node.
    const SwarmPeer* mine = view_.find(instance_);
    if (mine != nullptr && reported_ != static_cast<const SwarmStatus&>(*mine)) reported_.reset();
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
  timers_.observe(policy_, parts_.loop.clock().monotonic(), &view_);
}

Task<SwarmStep> SwarmAgent::step() {
  error_.clear();
  co_await observe();
  seen_ = view_;
  step_ = decide(policy_, view_);
  if (const std::string message = fmt::format("{}: {}", to_string(step_.kind), step_.why); message != logged_) {
    logged_ = message;
    parts_.log.write(LogLevel::kInfo, message);
  }
  const SwarmStep step = step_;
  co_await perform(step);
  was_leader_ = view_.engine.leads() && view_.etcd_responds;
  co_return step;
}

Task<void> SwarmAgent::perform(SwarmStep step) {
  switch (step.kind) {
    case Kind::kWait:
      break;
    case Kind::kWrite: {
      const Result<bool, std::string> written = co_await parts_.registry.write(step.state, view_.revision);
      // If another node wrote first, the next poll reads its state.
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
      const Result<Engine, std::string> engine = co_await parts_.engine.poll();
      if (!engine.ok() || engine->swarm.empty()) break;  // the next pass starts over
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
        // Otherwise the engine keeps retrying an address that may be dead.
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
    case Kind::kReconcile: {
      if (!parts_.applications) break;
      const bool became_leader = !was_leader_;
      Task<void> pass = parts_.applications(became_leader);
      const Status<std::string> done = co_await catch_exceptions(std::move(pass));
      if (!done.ok()) parts_.log.write(LogLevel::kError, "the applications: " + done.error());
      break;
    }
  }
}

}  // namespace terrace::node
