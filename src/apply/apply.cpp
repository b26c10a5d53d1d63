#include "apply/apply.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <unordered_map>

#include "apply/executor.h"
#include "lang/members.h"
#include "state/address.h"
#include "state/value_json.h"

namespace terrace::apply {

namespace {

constexpr Duration kReportEvery = std::chrono::seconds(10);
constexpr Duration kTick = std::chrono::seconds(1);

Observer::Event event_of(const Running& running, Duration now) {
  return Observer::Event{*running.change, *running.resource, running.address,      running.step,
                         running.deposed, running.id,        now - running.started};
}

Task<void> tick(Loop& loop, std::shared_ptr<Ticker> ticker) {
  while (!ticker->stopped) {
    Loop::Sleep pause = loop.sleep(kTick);
    co_await pause;
    if (ticker->stopped) co_return;
    Duration now = loop.clock().monotonic();
    for (auto& [node, running] : ticker->running) {
      int64_t tens = (now - running.started) / kReportEvery;
      if (tens <= running.reported) continue;
      running.reported = tens;
      ticker->observer->still_running(event_of(running, now));
    }
  }
}

}  // namespace

void Executor::add_diagnostics(Diagnostics diagnostics, const ResourceChange& change) {
  const PlannedResource& resource = resource_of(change);
  for (Diagnostic& diagnostic : diagnostics.items()) {
    if (diagnostic.address.empty()) diagnostic.address = plan_.address_of(change);
    if (!diagnostic.subject.valid() && resource.in_config)
      diagnostic.subject = run_.desired().resources()[resource.unit].range;
  }
  result_.diagnostics.append(std::move(diagnostics));
}

// ---- before the first step ----

void Executor::prepare_values() {
  plan::Desired& desired = run_.desired();
  std::unordered_map<std::string_view, uint32_t> by_address;
  for (uint32_t i = 0; i < desired.resources().size(); ++i) {
    if (desired.resources()[i].mode != state::Mode::kEphemeral) values_.begin(i);
    by_address[desired.resources()[i].config_address] = i;
  }
  // What a partial plan deletes is in the state, but references no longer see it.
  std::set<std::string> leaving;
  for (const ResourceChange& change : plan_.changes) {
    const bool leaves = change.action == Action::kDelete || change.action == Action::kForget;
    if (leaves && change.deposed.empty() && plan_.is_partial() && plan_.mode == plan::Mode::kNormal)
      leaving.insert(plan_.address_of(change));
  }
  // Objects that no change speaks of: data that was read while planning, what the targets left out.
  for (const auto& [address, resource] : state_.resources) {
    auto unit = by_address.find(plan::config_address(address));
    if (unit == by_address.end()) continue;
    const schema::TypeSchema* type =
        run_.providers().type_schema(plan::provider_source(resource.provider), address.mode, address.type);
    bool covered = address.mode == state::Mode::kManaged && !plan_.is_partial() && plan_.mode == plan::Mode::kNormal;
    if (!type || covered) continue;
    for (const auto& [key, instance] : resource.instances) {
      const std::string name = address.instance_text(key);
      if (!instance.current || leaving.contains(name)) continue;
      Value value = stored_value(instance.current, *type, name);
      values_.set(unit->second, *type, address.module, key, schema::mark_sensitive(type->block, value));
    }
  }
  for (const ResourceChange& change : plan_.changes) {
    const PlannedResource& resource = resource_of(change);
    if (!resource.in_config || change.action == Action::kDelete || change.action == Action::kForget) continue;
    const schema::TypeSchema* type = run_.providers().type_schema(plan::provider_source(*resource.provider),
                                                                  resource.address.mode, resource.address.type);
    if (type) values_.set(resource.unit, *type, resource.address.module, change.key, change.after);
  }
  desired.begin(values_, true);
  run_.providers().drop_ephemeral();
}

// Before anything else changes: a run that is killed must not leave an object at two addresses.
void Executor::record_moves() {
  std::vector<Outcome> gone, there;
  for (const ResourceChange& change : plan_.changes) {
    Result<state::Address, std::string> from = state::parse_instance_address(change.details->previous_address);
    const PlannedResource& resource = resource_of(change);
    const state::Instance* instance = state_.find(resource.address, change.key);
    if (change.details->previous_address.empty() || !from || instance == nullptr) continue;
    const std::string& provider = state_.resources.at(resource.address).provider;
    gone.push_back({from->resource, from->key, "", provider, nullptr});
    there.push_back({resource.address, change.key, "", provider, instance->current});
    for (const auto& [deposed, object] : instance->deposed) {
      gone.push_back({from->resource, from->key, deposed, provider, nullptr});
      there.push_back({resource.address, change.key, deposed, provider, object});
    }
  }
  if (gone.empty()) return;
  gone.insert(gone.end(), there.begin(), there.end());
  record(gone, "");
}

void Executor::prepare() {
  std::string lineage = state_.lineage;
  int64_t serial = state_.serial;
  std::map<std::string, std::string> applied_values = state_.applied_values;
  std::string history = state_.history;
  state_ = plan_.prior_state;
  state_.history = std::move(history);
  state_.applied_values = std::move(applied_values);
  state_.lineage = std::move(lineage);
  state_.serial = serial;
  // What an unchanged object depends on may have changed in the configuration.
  for (const ResourceChange& change : plan_.changes) {
    if (change.action != Action::kNoOp) continue;
    const PlannedResource& resource = resource_of(change);
    state::Instance& instance = state_.at(resource.address, change.key, *resource.provider);
    if (!instance.current) continue;
    const Object& object = *instance.current;
    bool same = object.create_before_destroy == resource.create_before_destroy &&
                (object.dependencies ? object.dependencies->size() : 0) ==
                    (resource.dependencies ? resource.dependencies->size() : 0);
    for (size_t i = 0; same && object.dependencies && i < object.dependencies->size(); ++i) {
      same = *(*object.dependencies)[i] == *(*resource.dependencies)[i];
    }
    if (same) continue;
    auto updated = std::make_shared<Object>(object);
    updated->create_before_destroy = resource.create_before_destroy;
    updated->dependencies = resource.dependencies;
    instance.current = std::move(updated);
  }
  prepare_values();
  prepare_order();
}

// ---- the order ----

void Executor::prepare_order() {
  states_.assign(graph_.size(), NodeState::kWaiting);
  for (uint32_t node = 0; node < options_.held.size(); ++node) {
    if (options_.held[node]) states_[node] = NodeState::kHeld;
  }
  waiting_.assign(graph_.size(), 0);
  dependents_.resize(graph_.size());
  for (uint32_t node = 0; node < graph_.size(); ++node) {
    for (uint32_t needed : graph_.needs(node)) {
      dependents_[needed].push_back(node);
      if (states_[needed] != NodeState::kHeld || states_[node] == NodeState::kHeld) ++waiting_[node];
    }
  }
  followed_.assign(graph_.size(), 0);
  std::vector<size_t> uncounted;  // dependents
  std::vector<uint32_t> counted;
  for (uint32_t node = 0; node < graph_.size(); ++node) {
    uncounted.push_back(dependents_[node].size());
    if (uncounted[node] == 0) counted.push_back(node);
  }
  while (!counted.empty()) {
    uint32_t node = counted.back();
    counted.pop_back();
    if (waiting_[node] == 0 && states_[node] == NodeState::kWaiting) make_ready(node);
    for (uint32_t needed : graph_.needs(node)) {
      followed_[needed] = std::max(followed_[needed], followed_[node] + 1);
      if (--uncounted[needed] == 0) counted.push_back(needed);
    }
  }
}

void Executor::make_ready(uint32_t node) {
  ready_.emplace(-int64_t{followed_[node]}, node);
}

void Executor::pump() {
  while (!ready_.empty() && running_ < options_.parallelism) {
    uint32_t node = ready_.begin()->second;
    Step step = graph_.nodes()[node].step;
    bool group = step == Step::kCreatesDone || step == Step::kDestroysDone;
    if (!group && stopping()) break;
    ready_.erase(ready_.begin());
    if (group) {
      states_[node] = NodeState::kDone;
      release(node);
      continue;
    }
    states_[node] = NodeState::kStarted;
    ++running_;
    group_->add(run_node(node));
  }
  if (running_ == 0) finished_->set();
}

void Executor::release(uint32_t node) {
  for (uint32_t dependent : dependents_[node]) {
    if (--waiting_[dependent] == 0 && states_[dependent] == NodeState::kWaiting) make_ready(dependent);
  }
}

void Executor::skip(uint32_t node) {
  std::vector<uint32_t> stopped{node};
  while (!stopped.empty()) {
    uint32_t one = stopped.back();
    stopped.pop_back();
    for (uint32_t dependent : dependents_[one]) {
      if (states_[dependent] != NodeState::kWaiting) continue;
      states_[dependent] = NodeState::kSkipped;
      stopped.push_back(dependent);
    }
  }
}

Task<void> Executor::run_node(uint32_t node) {
  const Node& here = graph_.nodes()[node];
  const ResourceChange& change = plan_.changes[here.subject];
  Running running;
  running.change = &change;
  running.resource = &resource_of(change);
  running.address = plan_.address_of(change);
  running.step = here.step;
  running.deposed = here.step == Step::kDeleteReplaced ? deposed_by_[&change] : change.deposed;
  running.id = lang::text_of(change.before, "id");
  running.started = loop_.clock().monotonic();
  const bool changes = here.step == Step::kCreate || here.step == Step::kUpdate;
  bool made = changes || here.step == Step::kReadData;
  if (run_.ephemerals().exist() && here.step != Step::kForget) {
    Task<bool> opening = open_ephemerals(change, made);
    const bool are_open = co_await opening;
    if (!are_open) co_return finish(node, true);
  }
  if (made && !check_request(change)) co_return finish(node, true);
  Resolved resolved;
  if (changes) {
    Task<Resolved> resolving = resolve(change, here.step);
    resolved = co_await resolving;
    if (resolved.failed) co_return finish(node, true);
    if (here.step == Step::kUpdate && keep_unchanged(change, resolved)) co_return finish(node, !check_result(change));
  }
  // Nothing is done to an object that only leaves the state.
  bool told = options_.observer && here.step != Step::kForget;
  if (told) {
    options_.observer->started(event_of(running, running.started));
    ticker_->running[node] = running;
  }
  Outcomes outcomes;
  if (here.step == Step::kCreate) {
    Task<Outcomes> task = create(change, std::move(resolved));
    outcomes = co_await task;
  } else if (here.step == Step::kUpdate) {
    Task<Outcomes> task = update(change, std::move(resolved));
    outcomes = co_await task;
  } else if (here.step == Step::kReadData) {
    Task<Outcomes> task = read(change);
    outcomes = co_await task;
  } else if (here.step == Step::kForget) {
    outcomes = forget(change);
  } else {
    Task<Outcomes> task = destroy(change, running.deposed);
    outcomes = co_await task;
  }
  if (!outcomes.id.empty()) running.id = outcomes.id;
  if (told) {
    ticker_->running.erase(node);
    Observer::Event event = event_of(running, loop_.clock().monotonic());
    if (outcomes.failed)
      options_.observer->failed(event);
    else
      options_.observer->completed(event);
  }
  finish(node, !outcomes.tolerated && (outcomes.failed || (made && !check_result(change))));
}

void Executor::finish(uint32_t node, bool failed) {
  states_[node] = failed ? NodeState::kFailed : NodeState::kDone;
  if (failed)
    skip(node);
  else
    release(node);
  --running_;
  pump();
}

// ---- after the last step ----

// Resources some of whose steps failed or were not begun.
std::set<uint32_t> Executor::unfinished() const {
  std::set<uint32_t> units;
  for (uint32_t node = 0; node < graph_.size(); ++node) {
    const Step step = graph_.nodes()[node].step;
    if (step == Step::kCreatesDone || step == Step::kDestroysDone || states_[node] == NodeState::kDone) continue;
    if (states_[node] == NodeState::kHeld) continue;
    const PlannedResource& resource = resource_of(plan_.changes[graph_.nodes()[node].subject]);
    if (resource.in_config) units.insert(resource.unit);
  }
  return units;
}

bool Executor::needs_any(const std::vector<uint32_t>& needs, const std::set<uint32_t>& units) const {
  return std::any_of(needs.begin(), needs.end(), [&](uint32_t need) {
    const plan::DesiredResource& resource = run_.desired().resources()[need];
    return units.contains(need) || (resource.relay && needs_any(resource.needs, units));
  });
}

// An output that waits for something unfinished keeps its old value.
void Executor::write_outputs() {
  const std::vector<plan::DesiredOutput>& desired = run_.desired().outputs();
  const std::set<uint32_t> waiting = unfinished();
  const bool is_whole = !result_.diagnostics.has_errors() && result_.skipped.empty();
  for (const auto& [name, change] : plan_.outputs) {
    if (change.action == Action::kDelete) {
      if (plan_.mode != plan::Mode::kDestroy || is_whole) state_.outputs.erase(name);
      continue;
    }
    auto output = std::find_if(desired.begin(), desired.end(), [&](const auto& one) { return one.name == name; });
    if (output != desired.end() && needs_any(output->needs, waiting)) continue;
    Value value = change.after;
    if (output != desired.end() && !value.is_wholly_known()) {
      Checked<Value> evaluated =
          run_.desired().evaluate_output(static_cast<uint32_t>(std::distance(desired.begin(), output)));
      const bool failed = evaluated.diagnostics.has_errors();
      result_.diagnostics.append(std::move(evaluated.diagnostics));
      if (failed) continue;
      value = std::move(evaluated.value);
    }
    // What nobody will ever know is stored as null.
    Result<Value, std::string> plain = state::decode_value(state::encode_value(value, value.type()), value.type());
    if (!plain.ok()) continue;
    if (value.is_wholly_known() && plain->is_null())
      state_.outputs.erase(name);
    else
      state_.outputs[name] = state::Output{state::encode_value(*plain, plain->type()),
                                           state::encode_type(plain->type()), change.sensitive};
  }
}

Task<void> Executor::run_ready_steps() {
  group_.emplace(loop_);
  finished_.emplace(loop_);
  pump();
  Event& finished = *finished_;
  co_await finished;
  Task<void> joined = group_->join();
  co_await joined;
}

// The held steps count as not started unless everything before them succeeds.
Task<void> Executor::run_held_steps() {
  bool resumes = !result_.diagnostics.has_errors() && !stopping();
  if (resumes) {
    write_outputs();
    Task<Diagnostics> saving = session_.save();
    const Diagnostics saved = co_await saving;
    resumes = !saved.has_errors() && !result_.diagnostics.has_errors();  // the last save reports a failure
  }
  if (resumes) resumes = co_await options_.resume();
  for (uint32_t node = 0; node < graph_.size(); ++node) {
    if (states_[node] != NodeState::kHeld) continue;
    states_[node] = NodeState::kWaiting;
    if (resumes && waiting_[node] == 0) make_ready(node);
  }
  if (resumes) co_await run_ready_steps();
}

Task<ApplyResult> Executor::execute() {
  prepare();
  if (graph_.size() > 0) record_moves();
  for (const ResourceChange& change : plan_.changes) {
    if (change.details->importing_id.empty()) continue;
    ++result_.imported;
    if (options_.observer) options_.observer->imported(plan_.address_of(change), change.details->importing_id);
  }
  if (options_.observer && graph_.size() > 0) {
    ticker_->observer = options_.observer;
    loop_.spawn(tick(loop_, ticker_));
  }
  co_await run_ready_steps();
  const bool is_partial = !options_.held.empty() && !options_.resume;
  if (!options_.held.empty() && options_.resume) co_await run_held_steps();
  ticker_->stopped = true;
  std::set<std::string> named;
  for (uint32_t node = 0; node < graph_.size(); ++node) {
    Step step = graph_.nodes()[node].step;
    if (step == Step::kCreatesDone || step == Step::kDestroysDone) continue;
    if (states_[node] == NodeState::kWaiting || states_[node] == NodeState::kSkipped) {
      // A replacement has two steps of one address.
      std::string address = plan_.address_of(plan_.changes[graph_.nodes()[node].subject]);
      if (named.insert(address).second) result_.skipped.push_back(std::move(address));
    }
  }
  result_.interrupted = options_.interrupt && options_.interrupt->requested;
  if (!is_partial) {
    write_outputs();
    settle_checks();
    const bool is_whole = !result_.diagnostics.has_errors() && result_.skipped.empty() && !plan_.is_partial();
    if (is_whole && plan_.mode != plan::Mode::kRefreshOnly) state_.applied_values = options_.applied_values;
    // Until now, providers may have needed the data sources.
    if (is_whole && plan_.mode == plan::Mode::kDestroy)
      std::erase_if(state_.resources, [](const auto& each) { return each.first.mode == state::Mode::kData; });
  }
  Task<Diagnostics> saving = session_.save();
  Diagnostics saved = co_await saving;
  const bool is_saved = !saved.has_errors();
  result_.diagnostics.append(std::move(saved));
  if (is_saved && !result_.interrupted) {
    Task<Diagnostics> dropping = session_.drop_leftovers();
    result_.diagnostics.append(co_await dropping);
    Task<Diagnostics> removing = run_.providers().remove_marks();
    result_.diagnostics.append(co_await removing);
  }
  Task<Diagnostics> closing = run_.ephemerals().close();
  result_.diagnostics.append(co_await closing);
  if (result_.interrupted && !result_.skipped.empty()) {
    result_.diagnostics.error("execution halted",
                              fmt::format("The run was interrupted. Running operations were finished and saved, and {} "
                                          "planned steps were not started. To continue, run the same command again.",
                                          result_.skipped.size()));
  }
  co_return std::move(result_);
}

Task<ApplyResult> apply(plan::PlanRun& run, state::StateSession& session, Loop& loop, Random& random, Options options) {
  run.add_dependencies();
  Executor executor(run, session, loop, random, options);
  Task<ApplyResult> executing = executor.execute();
  co_return co_await executing;
}

}  // namespace terrace::apply
