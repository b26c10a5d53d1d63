#include "node/swarm/swarm_agent.h"

#include <fmt/format.h>

#include "base/try.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

using Kind = SwarmStep::Kind;

constexpr Duration kPollInterval = std::chrono::seconds(2);
constexpr Duration kPauseAfterStep = std::chrono::milliseconds(200);
constexpr Duration kAbsencePollInterval = std::chrono::seconds(5);
constexpr int kMaxErrorsOfAPass = 3;  // each can take ten seconds, if Docker has lost its leader

}  // namespace

SwarmAgent::SwarmAgent(const Parts& parts, SwarmPolicy policy, std::string instance, std::string address)
    : parts_(parts),
      policy_(policy),
      instance_(std::move(instance)),
      address_(std::move(address)),
      store_(parts.loop.clock(), parts.registry, parts.bucket, parts.groups != nullptr) {
  if (parts.groups != nullptr) peers_.emplace(parts.loop, parts.registry, *parts.groups, policy);
}

Task<void> SwarmAgent::run() {
  if (peers_) parts_.loop.spawn(watch_absences());
  while (!ended_) {
    const Status<> stepped = co_await catch_exceptions(reconcile());
    if (!stepped.ok()) check(stepped);
    const bool is_idle =
        step_.kind == Kind::kWait || step_.kind == Kind::kReconcile || step_.kind == Kind::kWorkers || !error_.empty();
    parts_.loop.spawn(set_after(parts_.loop, is_idle ? kPollInterval : kPauseAfterStep, next_step_));
    Event& due = *next_step_;
    co_await due;
    next_step_ = std::make_shared<Event>(parts_.loop);
  }
}

Task<void> SwarmAgent::reconcile() {
  (void)co_await step();
}

Task<void> SwarmAgent::watch_absences() {
  while (!ended_) {
    co_await log_exceptions(parts_.log, peers_->poll_absences(instance_));
    co_await parts_.loop.sleep(kAbsencePollInterval);
  }
}

void SwarmAgent::check(const Status<>& status) {
  if (!status.ok()) error_ = status.error().message;
  warnings_.check(to_string(step_.kind), status);
}

Task<void> SwarmAgent::report() {
  const SwarmStatus current = status();
  if (reported_ == current) co_return;
  const Status<> reported = co_await parts_.registry.report(current);
  if (reported.ok()) reported_ = current;
}

// Needs neither etcd nor AWS. An operator may have chosen a longer period.
Task<void> SwarmAgent::raise_heartbeat(const Engine& engine) {
  if (!engine.leads() || engine.heartbeat >= policy_.heartbeat) co_return;
  const Status<> raised = co_await parts_.engine.set_heartbeat(policy_.heartbeat);
  warnings_.check("setting the period of the swarm's heartbeats", raised);
}

Task<SwarmView> SwarmAgent::observe_node() {
  SwarmView view;
  view.me = instance_;
  view.address = address_;
  view.is_etcd = peers_.has_value();
  Result<Engine> engine = co_await parts_.engine.poll(view_.lost > Duration::zero());
  const Result<std::optional<SwarmRecord>> record = parts_.engine.record();
  view.leaving = leaving_;
  view.docker_responds = engine.ok() && record.ok();
  if (!view.docker_responds) co_return view;
  view.engine = std::move(*engine);
  if (view.engine.in_swarm()) view.record = *record;
  // An engine that is starting or does not respond keeps its last membership.
  if (!view.engine.in_swarm() || view.engine.state == Engine::State::kActive || view.engine.manager)
    membership_ = SwarmMembership{view.record.value_or(SwarmRecord{}), view.engine.node, view.engine.manager};
  co_return view;
}

// Adds the state, the other nodes and the timers to `view`. With `confirm`, it bypasses the caches.
Task<SwarmView> SwarmAgent::observe_cluster(SwarmView view, bool confirm) {
  view.is_confirmed = co_await store_.poll(confirm);
  if (peers_) {
    const bool is_listed = co_await peers_->list(status(), confirm, &view);
    view.is_confirmed = view.is_confirmed && is_listed;
  }
  store_.fill(&view);
  if (peers_) co_await peers_->complete(&view);
  timers_.observe(policy_, parts_.loop.clock().monotonic(), &view);
  if (parts_.hand_over && view.engine.leads()) {
    Task<std::set<std::string>> moving = parts_.hand_over(leaving_entries(view));
    view.handing_over = co_await moving;
  }
  co_return view;
}

Task<SwarmStep> SwarmAgent::step() {
  error_.clear();
  // Polls the engine first: that can take many seconds, and the rest must be fresh.
  const SwarmView node = co_await observe_node();
  co_await raise_heartbeat(node.engine);
  co_await report();
  view_ = co_await observe_cluster(node, false);
  if (parts_.obey && view_.state && view_.state->disks.contains(instance_))
    parts_.obey(view_.state->disks.at(instance_));
  step_ = decide(policy_, view_);
  if (step_.needs_confirmation) {
    view_ = co_await observe_cluster(node, true);
    step_ = decide(policy_, view_);
  }
  if (const std::string message = fmt::format("{}: {}", to_string(step_.kind), step_.why); message != logged_) {
    logged_ = message;
    parts_.log.write(LogLevel::kInfo, message);
  }
  if (!view_.engine.leads() || !view_.etcd_responds) has_reconciled_ = false;
  const SwarmStep step = step_;
  co_await perform(step);
  const Status<> published = co_await store_.publish();
  warnings_.check("copying the swarm's state to etcd", published);
  co_return step;
}

Task<void> SwarmAgent::change_workers(SwarmStep step) {
  int errors = 0;
  for (const SwarmEntry& each : step.changed) {
    const Status<> changed = co_await parts_.engine.change(each);
    check(changed);
    if (!changed.ok() && ++errors == kMaxErrorsOfAPass) co_return;
  }
  for (const std::string& each : step.removed) {
    const Status<> removed = co_await parts_.engine.remove(each);
    check(removed);
    if (!removed.ok() && ++errors == kMaxErrorsOfAPass) co_return;
  }
}

Task<void> SwarmAgent::reconcile_applications() {
  if (!parts_.applications) co_return;
  Task<void> pass = parts_.applications(!has_reconciled_);
  has_reconciled_ = true;
  const Status<> done = co_await catch_exceptions(std::move(pass));
  if (!done.ok()) parts_.log.write(LogLevel::kError, "managing the applications: " + done.error().message);
}

// Replaces only the state that this pass began with, so a leader that has been deposed since writes nothing.
Task<Status<>> SwarmAgent::order(DiskOrders orders) {
  if (!view_.state) co_return Failure{"the swarm's state is unknown"};
  if (view_.state->disks == orders) co_return Status<>();
  SwarmState state = *view_.state;
  state.disks = std::move(orders);
  SwarmView before;
  store_.fill(&before);
  if (before.state == view_.state) CO_TRY(co_await store_.write(state));
  // The key is read first, as the copy in etcd needs it.
  (void)co_await store_.poll(false);
  SwarmView after;
  store_.fill(&after);
  if (after.state != state) co_return Failure{"the swarm's state has changed meanwhile, or can't be read"};
  view_.state = std::move(state);
  co_return co_await store_.publish();
}

Task<DiskAnswers> SwarmAgent::ask(std::set<std::string> instances) {
  if (!peers_) co_return DiskAnswers();
  std::vector<SwarmPeer> listed = view_.peers;
  std::erase_if(listed, [&](const SwarmPeer& each) { return !instances.contains(each.instance); });
  co_return co_await peers_->ask_for_disks(std::move(listed));
}

Task<void> SwarmAgent::perform(SwarmStep step) {
  switch (step.kind) {
    case Kind::kWait:
      break;
    case Kind::kWrite: {
      // If another node wrote first, the next poll reads its state.
      const Status<> written = co_await store_.write(step.state);
      check(written);
      break;
    }
    case Kind::kRecord:
      check(parts_.engine.write_record(step.record));
      break;
    case Kind::kInit: {
      const Status<> begun = co_await parts_.engine.init(false);
      check(begun);
      if (!begun.ok()) break;
      const Result<Engine> engine = co_await parts_.engine.poll(true);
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
        (void)co_await store_.write(state);
      }
      const Status<> forced = co_await parts_.engine.init(true);
      check(forced);
      if (forced.ok()) check(parts_.engine.write_record(step.record));
      break;
    }
    case Kind::kJoin: {
      const std::string token = view_.state->token;
      const Status<> joined = co_await parts_.engine.join(step.addresses, token);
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
      const Status<> left = co_await parts_.engine.leave();
      check(left);
      break;
    }
    case Kind::kRemove: {
      const Status<> removed = co_await parts_.engine.remove(step.entry.id);
      check(removed);
      break;
    }
    case Kind::kChange: {
      const Status<> changed = co_await parts_.engine.change(step.entry);
      check(changed);
      break;
    }
    case Kind::kWorkers:
      co_await change_workers(step);
      co_await reconcile_applications();
      break;
    case Kind::kReconcile:
      co_await reconcile_applications();
      break;
  }
}

}  // namespace terrace::node
