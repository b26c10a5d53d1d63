// -target and -exclude: selects the resources and instances of a plan.
#include <algorithm>

#include "plan/planner.h"

namespace terrace::plan {

bool target_matches(std::string_view target, std::string_view address) {
  if (address.compare(0, target.size(), target) != 0) return false;
  return address.size() == target.size() || address[target.size()] == '.' || address[target.size()] == '[';
}

bool is_in_one_of(const std::set<std::string, std::less<>>& scopes, std::string_view address) {
  for (size_t end = 0; end != std::string_view::npos; end = address.find('.', end + 1)) {
    if (scopes.contains(address.substr(0, end))) return true;
  }
  return scopes.contains(address);
}

std::string shared_scope(const std::string& module, const Unit& unit) {
  std::vector<state::ModuleStep> shared;
  std::string path;
  for (state::ModuleStep& step : state::module_steps(module)) {
    path += "module." + step.name + ".";
    if (!unit.config_address.starts_with(path)) break;
    shared.push_back(std::move(step));
  }
  return state::module_text(shared);
}

namespace {

bool matches_one_of(const auto& targets, std::string_view address) {
  return std::ranges::any_of(targets, [&](const std::string& target) { return target_matches(target, address); });
}

bool is_in_scope(const Scopes& scopes, uint32_t unit, std::string_view address) {
  const auto found = scopes.find(unit);
  return found != scopes.end() && is_in_one_of(found->second, address);
}

// Returns the innermost module instance that contains all that the address names.
std::string scope_of(const state::Address& address) {
  std::vector<state::ModuleStep> steps = state::module_steps(address.resource.module);
  if (address.is_module() && std::holds_alternative<std::monostate>(steps.back().key)) steps.pop_back();
  return state::module_text(steps);
}

// A unit in a module instance.
using ScopedUnit = std::pair<uint32_t, std::string>;

// Returns the resources of the configuration that depend on `waiting`. A reference stays inside the instances of the
// modules that contain both of its ends.
Scopes configured_users(const Units& units, std::vector<ScopedUnit> waiting) {
  Scopes reached;
  while (!waiting.empty()) {
    const auto [unit, module] = std::move(waiting.back());
    waiting.pop_back();
    for (const uint32_t user : units[unit].dependents) {
      if (!units[unit].in_config || !units[user].in_config) continue;
      std::string scope = units[user].relay ? module : shared_scope(module, units[user]);
      if (reached[user].insert(scope).second) waiting.emplace_back(user, std::move(scope));
    }
  }
  return reached;
}

// An instance in the state. One depends on another if one of its `needs` is among the other's `places`.
struct StoredInstance {
  uint32_t unit;
  std::string address;
  std::vector<ScopedUnit> places;  // its unit, in each module instance around it
  std::vector<ScopedUnit> needs;   // when it was last applied
};
using Ends = std::vector<ScopedUnit> StoredInstance::*;

void add_needs(const Units& units, const state::ObjectPtr& object, StoredInstance& instance) {
  if (!object || !object->dependencies) return;
  for (const std::string* address : *object->dependencies) {
    if (const std::optional<uint32_t> need = units.find(*address))
      instance.needs.emplace_back(*need, shared_scope(instance.places[0].second, units[*need]));
  }
}

std::vector<StoredInstance> stored_instances(const Units& units) {
  std::vector<StoredInstance> all;
  for (const auto& [unit, stored] : units.stored()) {
    std::vector<ScopedUnit> places = {{unit, stored->first.module}};
    for (std::vector<state::ModuleStep> steps = state::module_steps(stored->first.module); !steps.empty();) {
      steps.pop_back();
      places.emplace_back(unit, state::module_text(steps));
    }
    for (const auto& [key, instance] : stored->second.instances) {
      all.push_back({unit, stored->first.instance_text(key), places, {}});
      add_needs(units, instance.current, all.back());
      for (const auto& [deposed, object] : instance.deposed) add_needs(units, object, all.back());
    }
  }
  return all;
}

// Adds to `reached` the instances that `is_first` selects, and those whose `to` meets the `from` of a reached one.
// Only units that `may_follow` allows are added.
void follow_state(const Units& units, Ends from, Ends to, const auto& is_first, const auto& may_follow,
                  Scopes& reached) {
  const std::vector<StoredInstance> all = stored_instances(units);
  std::map<ScopedUnit, std::vector<const StoredInstance*>> next;
  std::vector<const StoredInstance*> waiting;
  for (const StoredInstance& instance : all) {
    if (is_first(instance)) {
      waiting.push_back(&instance);
    } else if (may_follow(instance.unit)) {
      for (const ScopedUnit& end : instance.*to) next[end].push_back(&instance);
    }
  }
  while (!waiting.empty()) {
    const StoredInstance& instance = *waiting.back();
    waiting.pop_back();
    if (!reached[instance.unit].insert(instance.address).second) continue;
    for (const ScopedUnit& end : instance.*from) {
      if (auto found = next.extract(end)) waiting.insert(waiting.end(), found.mapped().begin(), found.mapped().end());
    }
  }
}

}  // namespace

bool Planner::is_destroyed(uint32_t unit) const {
  return options_.mode == Mode::kDestroy || !units_[unit].in_config;
}

bool Planner::wanted(uint32_t unit, const std::string& instance_address) const {
  if (!active_[unit] || is_excluded(instance_address) || is_in_scope(with_excludes_, unit, instance_address))
    return false;
  return is_targeted(instance_address) || is_in_scope(with_targets_, unit, instance_address);
}

bool Planner::is_targeted(const std::string& address) const {
  return options_.targets.empty() || matches_one_of(options_.targets, address);
}

// A target includes its dependencies in the configuration or, if it is destroyed, its dependents in the state.
void Planner::choose_targets() {
  active_.assign(units_.size(), options_.targets.empty());
  if (options_.targets.empty()) return;
  std::vector<std::string> plain;
  for (const std::string& target : options_.targets) plain.push_back(Units::without_keys(target));
  std::vector<uint32_t> kept;
  for (uint32_t unit = 0; unit < units_.size(); ++unit) {
    if (units_[unit].relay || !matches_one_of(plain, units_[unit].config_address)) continue;
    active_[unit] = true;
    if (!is_destroyed(unit)) kept.push_back(unit);
  }
  choose_needs(std::move(kept));
  follow_state(
      units_, &StoredInstance::places, &StoredInstance::needs,
      [this](const StoredInstance& each) {
        return is_destroyed(each.unit) &&
               (matches_one_of(options_.targets, each.address) || with_targets_.contains(each.unit));
      },
      [this](uint32_t unit) { return is_destroyed(unit); }, with_targets_);
  for (const auto& [unit, scopes] : with_targets_) active_[unit] = true;
}

// As in Terraform, a dependency is included with all its instances, unless a target names some of them.
void Planner::choose_needs(std::vector<uint32_t> targeted) {
  while (!targeted.empty()) {
    const uint32_t unit = targeted.back();
    targeted.pop_back();
    for (const uint32_t orphan : *units_[unit].orphans) with_targets_[orphan].insert("");
    for (const uint32_t need : units_[unit].needs) {
      if (active_[need]) continue;
      active_[need] = true;
      with_targets_[need].insert("");
      targeted.push_back(need);
    }
  }
}

bool Planner::is_excluded(const std::string& address) const {
  return matches_one_of(options_.excludes, address);
}

// Excludes the dependents of an excluded object too. The dependencies of such an object are not destroyed.
void Planner::choose_excludes() {
  std::vector<ScopedUnit> excluded;
  for (const std::string& exclude : options_.excludes) {
    const std::string plain = Units::without_keys(exclude);
    const Result<state::Address, std::string> address = state::parse_address(exclude);
    const size_t before = excluded.size();
    for (uint32_t unit = 0; unit < units_.size(); ++unit) {
      if (units_[unit].relay || !target_matches(plain, units_[unit].config_address)) continue;
      if (plain == exclude) active_[unit] = false;
      excluded.emplace_back(unit, address && plain != exclude ? scope_of(*address) : "");
    }
    if (excluded.size() == before)
      diagnostics_.warning(
          "Nothing to exclude",
          "-exclude=" + exclude + " matches no resource in the configuration or the state. Check the address.");
  }
  if (excluded.empty()) return;
  if (options_.mode != Mode::kDestroy) with_excludes_ = configured_users(units_, excluded);
  for (const auto& [unit, scope] : excluded) with_excludes_.try_emplace(unit);
  Scopes kept;
  follow_state(
      units_, &StoredInstance::needs, &StoredInstance::places,
      [this](const StoredInstance& each) {
        return is_excluded(each.address) || is_in_scope(with_excludes_, each.unit, each.address);
      },
      [this](uint32_t unit) { return is_destroyed(unit); }, kept);
  for (auto& [unit, addresses] : kept) with_excludes_[unit].merge(addresses);
  for (const auto& [unit, scopes] : with_excludes_) {
    if (scopes.contains("")) active_[unit] = false;
  }
}

}  // namespace terrace::plan
