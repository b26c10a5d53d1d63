// The planner: what is wanted, in which order, and what the parts of a plan come to. src/plan/edges.cpp then makes the
// execution graph.
#include "plan/planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "plan/configured.h"
#include "plan/edges.h"
#include "plan/lacking.h"

namespace terrace::plan {

using lang::Path;
using lang::Type;
using lang::Value;
using state::InstanceKey;
using state::Object;
using state::ObjectPtr;
using state::ResourceAddress;

void Planner::say(Diagnostics diagnostics, const std::string& address, SourceRange range) {
  for (Diagnostic& diagnostic : diagnostics.items()) {
    if (diagnostic.address.empty()) diagnostic.address = address;
    if (!diagnostic.subject.valid()) diagnostic.subject = range;
  }
  diagnostics_.append(std::move(diagnostics));
}

uint32_t Planner::planned_resource(uint32_t unit, const ResourceAddress& address, const std::string& provider) {
  std::optional<uint32_t>& index =
      address.module.empty() ? root_resources_[unit] : module_resources_[{unit, address.module}];
  if (index) return *index;
  index = static_cast<uint32_t>(plan_.resources.size());
  PlannedResource made;
  made.address = address;
  made.provider = plan_.prior_state.pool->intern(provider);
  made.create_before_destroy = units_[unit].create_before_destroy;
  made.in_config = units_[unit].in_config;
  made.unit = unit;
  plan_.resources.push_back(std::move(made));
  return *index;
}

// What a create-before-destroy resource needs must be replaced in the same order, or the orders would contradict.
void Planner::spread_create_before_destroy() {
  for (const uint32_t unit : std::views::reverse(units_.order())) {
    if (!units_[unit].create_before_destroy || !active_[unit]) continue;
    for (const uint32_t need : units_[unit].needs) units_.at(need).create_before_destroy = true;
  }
}

// ---- the walk ----

Task<void> Planner::walk() {
  std::vector<uint32_t> pending(units_.size());
  std::vector<uint32_t> ready;
  for (uint32_t unit = units_.size(); unit-- > 0;) {
    pending[unit] = units_[unit].config_needs;
    if (units_[unit].in_config && pending[unit] == 0) ready.push_back(unit);
  }
  std::unique_ptr<Event> news;
  size_t running = 0;
  std::vector<uint32_t> done;
  TaskGroup reads(loop_);
  while (!ready.empty() || running > 0 || !done.empty()) {
    for (uint32_t unit : done) {
      for (uint32_t dependent : units_[unit].dependents) {
        if (units_[dependent].in_config && --pending[dependent] == 0) ready.push_back(dependent);
      }
    }
    done.clear();
    if (ready.empty()) {
      if (running == 0) break;
      news = std::make_unique<Event>(loop_);
      Event& wake = *news;
      co_await wake;
      continue;
    }
    uint32_t unit = ready.back();
    ready.pop_back();
    if (units_[unit].is_data && active_[unit]) {
      ++running;
      reads.add(read_unit(unit, done, news, running));
      continue;
    }
    Task<void> planning = plan_unit(unit);
    co_await planning;
    done.push_back(unit);
  }
  Task<void> joined = reads.join();
  co_await joined;
  // What only the state knows comes last, when every provider can be configured.
  while (!waiting_refresh_.empty()) {
    std::string provider = waiting_refresh_.begin()->first;
    Task<void> refreshing = refresh_of_provider(provider);
    co_await refreshing;
  }
  for (uint32_t unit = 0; unit < units_.size(); ++unit) {
    if (units_[unit].in_config || !active_[unit]) continue;
    if (!units_[unit].is_data && options_.mode != Mode::kRefreshOnly) plan_orphans(unit, {});
  }
  // A destroy of everything needs its data sources until the apply ends.
  if (options_.mode != Mode::kDestroy || plan_.is_partial()) drop_destroyed_data();
}

Task<void> Planner::read_unit(uint32_t unit, std::vector<uint32_t>& done, std::unique_ptr<Event>& news,
                              size_t& running) {
  Task<void> planning = plan_unit(unit);
  co_await planning;
  done.push_back(unit);
  --running;
  if (news) news->set();
}

void Planner::values_from_state(uint32_t unit) {
  values_.begin(unit);
  for (const StoredResource* stored : units_[unit].in_state) {
    for (const auto& [key, instance] : stored->second.instances) value_from_state(unit, *stored, key, instance);
  }
}

void Planner::value_from_state(uint32_t unit, const StoredResource& stored, const InstanceKey& key,
                               const state::Instance& instance) {
  const auto& [address, resource] = stored;
  const schema::TypeSchema* type =
      run_.providers_.type_schema(provider_source(resource.provider), address.mode, address.type);
  const Prior* known = prior(instance.current);
  if (!known || !type) return;
  values_.set(unit, *type, address.module, key,
              schema::mark_sensitive(type->block, lang::mark_paths(known->value, known->marks)));
}

void Planner::check_stored(uint32_t unit) {
  const DesiredResource& desired = desired_.resources()[unit];
  if (!desired.has_rules) return;
  Checked<Expansion> expansion = desired_.expand(unit);
  say(std::move(expansion.diagnostics), "", desired.range);
  for (const DesiredInstance& instance : expansion.value.instances) {
    ResourceAddress address{desired_.module_address(instance.module), desired.mode, desired.type, desired.name};
    const Prior* known = prior(address, instance.key, "");
    if (!known) continue;
    Diagnostics broken = desired_.check_request(unit, instance);
    broken.append(desired_.check_result(unit, instance, lang::mark_paths(known->value, known->marks)));
    for (Diagnostic& one : broken.items()) one.severity = Severity::kWarning;
    say(std::move(broken), address.instance_text(instance.key), desired.range);
  }
}

void Planner::fail(uint32_t unit) {
  values_.fail(unit);
  failed_[unit] = true;
}

void Planner::check_result(uint32_t unit, const DesiredInstance& instance, const lang::Value& value,
                           const std::string& name) {
  Diagnostics broken = desired_.check_result(unit, instance, value);
  if (broken.has_errors()) fail(unit);
  say(std::move(broken), name, desired_.resources()[unit].range);
}

// Unknown while it waits for something that the apply will do.
Task<void> Planner::open_unit(uint32_t unit, bool follows_failure) {
  failed_[unit] = follows_failure;
  // A destroy needs them for providers alone, whatever its targets are.
  if (follows_failure || (options_.mode != Mode::kDestroy && (!active_[unit] || !pending_scopes(unit).empty())))
    co_return;
  Task<Diagnostics> opening = run_.ephemerals_.open(unit, values_);
  Diagnostics said = co_await opening;
  failed_[unit] = said.has_errors();
  diagnostics_.append(std::move(said));
}

Task<void> Planner::plan_unit(uint32_t unit) {
  const Unit& here = units_[unit];
  const bool follows_failure =
      std::any_of(here.needs.begin(), here.needs.end(), [this](uint32_t need) { return failed_[need]; });
  if (here.relay) {
    failed_[unit] = follows_failure;
    co_return;
  }
  if (desired_.resources()[unit].mode == state::Mode::kEphemeral) {
    Task<void> opening = open_unit(unit, follows_failure);
    co_return co_await opening;
  }
  bool managed = !here.is_data;
  if (waiting_refresh_.count(provider_of(unit)) > 0) {
    Task<void> refreshing = refresh_of_provider(provider_of(unit));
    co_await refreshing;
  }
  if (options_.mode == Mode::kDestroy) {
    values_from_state(unit);
    if (managed) plan_orphans(unit, {});
    if (managed || !options_.refresh || !provider_inputs_.contains(unit)) co_return;
    Task<void> reading = read_again(unit);
    co_return co_await reading;
  }
  if (!active_[unit] || (options_.mode == Mode::kRefreshOnly && managed)) {
    values_from_state(unit);
    if (active_[unit]) check_stored(unit);
    co_return;
  }
  // From values that a failure left unknown, a plan would replace what is in order.
  if (follows_failure) {
    fail(unit);
    co_return;
  }
  const DesiredResource& desired = desired_.resources()[unit];
  Checked<Expansion> expansion = desired_.expand(unit);
  bool wrong = expansion.diagnostics.has_errors();
  say(std::move(expansion.diagnostics), "", desired.range);
  const schema::TypeSchema* type =
      run_.providers_.type_schema(desired_.providers()[desired.provider].source, desired.mode, desired.type);
  schema::Provider* provider = nullptr;
  if (!wrong && !expansion.value.instances.empty()) {
    Diagnostics said;
    Task<schema::Provider*> getting = run_.providers_.get(provider_of(unit), said);
    provider = co_await getting;
    say(std::move(said), "", desired.range);
    if (provider && !type) {
      say(lacking_type(provider->schema(), desired_.providers()[desired.provider].source, desired.mode, desired.type,
                       desired.range),
          "", desired.range);
    }
    Diagnostics lacking = lacking_provisioners(desired);
    wrong = !provider || !type || lacking.has_errors();
    say(std::move(lacking), "", desired.range);
  }
  if (wrong) {
    fail(unit);
    co_return;
  }
  values_.begin(unit);
  if (managed) {
    Task<void> planning = plan_managed(unit, expansion.value, provider, type);
    co_await planning;
  } else {
    Task<void> reading = plan_data(unit, expansion.value, provider, type);
    co_await reading;
  }
}

// ---- the whole ----

void Planner::sort_changes() {
  std::vector<uint32_t> order(plan_.changes.size());
  for (uint32_t i = 0; i < order.size(); ++i) order[i] = i;
  // Those of outer modules come first.
  std::vector<std::pair<size_t, const ResourceAddress*>> places;
  for (const PlannedResource& resource : plan_.resources)
    places.emplace_back(std::ranges::count(units_[resource.unit].module_path, '.'), &resource.address);
  const auto is_before = [this, &places](uint32_t a, uint32_t b) {
    const ResourceChange& left = plan_.changes[a];
    const ResourceChange& right = plan_.changes[b];
    if (left.resource != right.resource) {
      const auto& [left_depth, left_address] = places[left.resource];
      const auto& [right_depth, right_address] = places[right.resource];
      return left_depth != right_depth ? left_depth < right_depth : *left_address < *right_address;
    }
    if (left.key != right.key) return left.key < right.key;
    return left.deposed < right.deposed;
  };
  if (std::is_sorted(order.begin(), order.end(), is_before)) return;
  std::sort(order.begin(), order.end(), is_before);
  std::vector<uint32_t> now_at(order.size());
  for (uint32_t i = 0; i < order.size(); ++i) now_at[order[i]] = i;
  // In place: the changes are most of a large plan.
  std::vector<uint32_t> goes_to = now_at;
  for (uint32_t i = 0; i < goes_to.size(); ++i) {
    for (uint32_t to = goes_to[i]; to != i; to = goes_to[i]) {
      std::swap(plan_.changes[i], plan_.changes[to]);
      std::swap(goes_to[i], goes_to[to]);
    }
  }
  for (std::vector<uint32_t>& changes : changes_of_) {
    for (uint32_t& change : changes) change = now_at[change];
    std::sort(changes.begin(), changes.end());
  }
}

Task<Diagnostics> Planner::make() {
  plan_.mode = options_.mode;
  plan_.targets = options_.targets;
  plan_.excludes = options_.excludes;
  plan_.replaces = options_.replaces;
  plan_.variables = options_.variables;
  plan_.timestamp = rfc3339(loop_.clock().wall());
  desired_.begin(values_, false);
  // Of those that targets leave out, only what is asked for is checked.
  if (options_.targets.empty()) diagnostics_.append(desired_.check_variables());
  // A plan that destroys says nothing more of rules.
  if (options_.mode == Mode::kDestroy) desired_.begin(values_, false);
  Task<void> recovering = recover();
  co_await recovering;
  plan_.initial_state.lineage = session_.state().lineage;
  plan_.initial_state.serial = session_.state().serial;
  plan_.initial_state.outputs = session_.state().outputs;
  plan_.prior_state = session_.state();
  Checked<MovedObjects> moved = move_objects(desired_, plan_.prior_state);
  moved_ = std::move(moved.value);
  diagnostics_.append(std::move(moved.diagnostics));
  check_moved_targets();
  removals_ = desired_.removals();
  if (options_.mode == Mode::kNormal) check_imports();
  if (diagnostics_.has_errors()) {
    plan_.errored = true;
    co_return std::move(diagnostics_);
  }
  units_ = make_units(desired_, plan_.prior_state);
  failed_.assign(units_.size(), false);
  changes_of_.resize(units_.size());
  root_resources_.resize(units_.size());
  plan_.resources.reserve(units_.size());
  plan_.changes.reserve(units_.size());
  choose_targets();
  choose_excludes();
  spread_create_before_destroy();
  if (options_.mode == Mode::kDestroy) find_provider_inputs();
  adopt_configured_providers();
  for (const auto& [address, origin] : moved_.other_types) {
    if (!active_[units_.of(state::parse_instance_address(address)->resource)])
      diagnostics_.error(
          "Moved resource instances excluded by targeting",
          fmt::format("{} has moved from another type, so it can't be left out. Plan again without -exclude.", address),
          origin.range);
  }
  Task<void> refreshing = refresh_all();
  co_await refreshing;
  Task<void> walking = walk();
  co_await walking;
  diagnostics_.append(check_moves(desired_, plan_));
  warn_of_blocked_moves();
  if (options_.mode == Mode::kRefreshOnly) show_moves_as_drift();
  plan_outputs();
  for (auto& [address, resource] : plan_.prior_state.resources)
    std::erase_if(resource.instances, [](const auto& each) { return each.second.empty(); });
  std::erase_if(plan_.prior_state.resources, [](const auto& each) { return each.second.instances.empty(); });
  bool whole = options_.mode != Mode::kDestroy && !plan_.is_partial();
  if (whole && !diagnostics_.has_errors()) diagnostics_.append(desired_.check_modules());
  plan_.checks = desired_.checks();
  sort_changes();
  check_removals();
  if (!options_.excludes.empty())
    diagnostics_.warning("Resource targeting is in effect",
                         "This plan omits the resources that -exclude names and everything that depends on them. To "
                         "see all changes, plan again without -exclude.");
  if (!options_.targets.empty() && options_.warns_of_targets) {
    diagnostics_.warning(
        "Resource targeting is in effect",
        "You are creating a plan with the -target option, which means that the result of this plan may not "
        "represent all of the changes requested by the current configuration.\n\nThe -target option is "
        "not for routine use, and is provided only for exceptional situations such as recovering from "
        "errors or mistakes, or when terrace specifically suggests to use it as part of an error "
        "message.");
  }
  Task<Diagnostics> closing = run_.ephemerals_.close();
  diagnostics_.append(co_await closing);
  plan_.errored = diagnostics_.has_errors();
  values_.release();  // room for the graph
  if (!plan_.errored) make_edges(plan_, units_, changes_of_, options_.has_outside_users);
  co_return std::move(diagnostics_);
}

PlanRun::PlanRun(Environment environment, Desired& desired, state::StateSession& session)
    : environment_(environment), desired_(desired), session_(session), providers_(environment, desired) {}
PlanRun::~PlanRun() = default;

Task<Diagnostics> PlanRun::make(PlanOptions options) {
  has_dependencies_ = false;
  Planner planner(*this, std::move(options));
  Task<Diagnostics> making = planner.make();
  co_return co_await making;
}

Diagnostics PlanRun::restore(Plan plan) {
  Diagnostics diagnostics;
  const state::State& now = session_.state();
  bool changed = plan.initial_state.lineage != now.lineage || plan.initial_state.serial != now.serial;
  if (changed || session_.has_leftovers()) {
    diagnostics.error(
        "Saved plan is stale",
        "The given plan file can no longer be applied because the state was changed by another operation after "
        "the plan was created.");
    return diagnostics;
  }
  // Another version of terrace may have numbered the resources in another order.
  std::unordered_map<std::string_view, uint32_t> units;
  for (uint32_t unit = 0; unit < desired_.resources().size(); ++unit)
    units.emplace(desired_.resources()[unit].config_address, unit);
  for (PlannedResource& resource : plan.resources) {
    if (!resource.in_config) continue;
    const auto found = units.find(config_address(resource.address));
    if (found == units.end()) {
      diagnostics.error("Failed to load plan file",
                        fmt::format("The plan is damaged: its configuration has no {}. Create a new plan.",
                                    config_address(resource.address)));
      return diagnostics;
    }
    resource.unit = found->second;
  }
  plan_ = std::move(plan);
  has_dependencies_ = true;
  return diagnostics;
}

void PlanRun::add_dependencies() {
  if (std::exchange(has_dependencies_, true)) return;
  state::State none;
  const std::vector<state::Dependencies> lists = dependencies_of(make_units(desired_, none), *plan_.prior_state.pool);
  for (PlannedResource& resource : plan_.resources) {
    if (resource.in_config && resource.address.mode == state::Mode::kManaged)
      resource.dependencies = lists[resource.unit];
  }
}

}  // namespace terrace::plan
