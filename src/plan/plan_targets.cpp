// -target and -exclude: selects the resources and instances of a plan.
#include <algorithm>

#include "plan/planner.h"

namespace terrace::plan {

bool target_matches(std::string_view target, std::string_view address) {
  if (address.compare(0, target.size(), target) != 0) return false;
  return address.size() == target.size() || address[target.size()] == '.' || address[target.size()] == '[';
}

bool in_sibling_instances(std::string_view module, std::string_view other) {
  if (module.empty() || other.empty() || module == other) return false;
  const std::vector<state::ModuleStep> left = state::module_steps(module), right = state::module_steps(other);
  const auto [one, another] = std::ranges::mismatch(left, right);
  return one != left.end() && another != right.end() && one->name == another->name;
}

namespace {

bool matches_one_of(const auto& targets, std::string_view address) {
  return std::ranges::any_of(targets, [&](const std::string& target) { return target_matches(target, address); });
}

bool is_in_scope(const Scopes& scopes, uint32_t unit, std::string_view address) {
  const auto found = scopes.find(unit);
  return found != scopes.end() && (found->second.contains("") || matches_one_of(found->second, address));
}

// Returns the prefix of a module instance's address that also contains the unit.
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

// A unit in a module instance.
using ScopedUnit = std::pair<uint32_t, std::string>;

// Returns the units reachable from `waiting` over the links that `next` returns. A link stays inside the instances of
// the modules that contain both of its ends.
Scopes follow_links(const Units& units, std::vector<ScopedUnit> waiting, const auto& next) {
  Scopes reached;
  while (!waiting.empty()) {
    const auto [unit, module] = std::move(waiting.back());
    waiting.pop_back();
    for (const uint32_t other : next(units[unit])) {
      std::string scope = units[other].relay ? module : shared_scope(module, units[other]);
      if (reached[other].insert(scope).second) waiting.emplace_back(other, std::move(scope));
    }
  }
  return reached;
}

}  // namespace

bool Planner::wanted(uint32_t unit, const std::string& instance_address) const {
  if (!active_[unit] || is_excluded(instance_address) || is_in_scope(with_excludes_, unit, instance_address))
    return false;
  return options_.targets.empty() || matches_one_of(options_.targets, instance_address) ||
         is_in_scope(with_targets_, unit, instance_address);
}

// A target includes its dependencies or, if it is destroyed, its dependents.
void Planner::choose_targets() {
  active_.assign(units_.size(), options_.targets.empty());
  if (options_.targets.empty()) return;
  const bool destroys = options_.mode == Mode::kDestroy;
  std::vector<std::string> plain;
  for (const std::string& target : options_.targets) plain.push_back(Units::without_keys(target));
  std::vector<uint32_t> kept;
  std::vector<ScopedUnit> destroyed;
  for (uint32_t unit = 0; unit < units_.size(); ++unit) {
    if (!matches_one_of(plain, units_[unit].config_address)) continue;
    active_[unit] = true;
    if (!destroys && units_[unit].in_config) {
      kept.push_back(unit);
      continue;
    }
    for (const StoredResource* stored : units_[unit].in_state) {
      for (const auto& [key, instance] : stored->second.instances) {
        if (matches_one_of(options_.targets, stored->first.instance_text(key)))
          destroyed.emplace_back(unit, stored->first.module);
      }
    }
  }
  with_targets_ = follow_links(units_, std::move(destroyed), [&](const Unit& unit) {
    std::vector<uint32_t> dependents = unit.dependents;
    if (!destroys) std::erase_if(dependents, [this](uint32_t other) { return units_[other].in_config; });
    return dependents;
  });
  for (const auto& [unit, scopes] : with_targets_) active_[unit] = true;
  choose_needs(std::move(kept));
}

// As in Terraform, a dependency is included with all its instances, unless a target names some of them.
void Planner::choose_needs(std::vector<uint32_t> targeted) {
  while (!targeted.empty()) {
    const uint32_t unit = targeted.back();
    targeted.pop_back();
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
      excluded.emplace_back(unit, address && plain != exclude ? address->resource.module : "");
    }
    if (excluded.size() == before)
      diagnostics_.warning(
          "Nothing to exclude",
          "-exclude=" + exclude + " matches no resource in the configuration or the state. Check the address.");
  }
  const bool destroys = options_.mode == Mode::kDestroy;
  with_excludes_ = follow_links(units_, std::move(excluded), [&](const Unit& unit) {
    std::vector<uint32_t> left_out;
    if (!destroys && unit.in_config) left_out = unit.dependents;
    for (const uint32_t need : *unit.destroy_needs) {
      if (destroys || !units_[need].in_config) left_out.push_back(need);
    }
    return left_out;
  });
  for (const auto& [unit, scopes] : with_excludes_) {
    if (scopes.contains("")) active_[unit] = false;
  }
}

}  // namespace terrace::plan
