#include "plan/units.h"

#include <algorithm>
#include <map>

#include "plan/plan_run.h"

namespace terrace::plan {

namespace {

constexpr uint32_t kDeepest = 100;

// Every unit after its needs.
std::vector<uint32_t> topological(const std::vector<Unit>& units) {
  std::vector<uint32_t> order;
  std::vector<uint32_t> waiting(units.size());
  for (uint32_t unit = 0; unit < units.size(); ++unit) {
    waiting[unit] = static_cast<uint32_t>(units[unit].needs.size());
    if (waiting[unit] == 0) order.push_back(unit);
  }
  for (size_t i = 0; i < order.size(); ++i) {
    for (uint32_t dependent : units[order[i]].dependents) {
      if (--waiting[dependent] == 0) order.push_back(dependent);
    }
  }
  // What a damaged state says in a circle still gets its turn.
  for (uint32_t unit = 0; unit < units.size(); ++unit) {
    if (waiting[unit] > 0) order.push_back(unit);
  }
  return order;
}

std::string_view module_path_of(std::string_view config_address) {
  size_t end = 0;
  while (config_address.substr(end).starts_with("module.")) {
    const size_t dot = config_address.find('.', end + 7);
    if (dot == std::string_view::npos) break;
    end = dot + 1;
  }
  return config_address.substr(0, end);
}

// Gives each resource that has left the configuration to the innermost module around it that is still there.
void assign_orphans(const std::vector<DesiredResource>& resources, std::vector<Unit>& units) {
  std::map<std::string_view, uint32_t> modules;
  for (uint32_t unit = 0; unit < resources.size(); ++unit) {
    if (resources[unit].is_module) modules.emplace(units[unit].module_path, unit);
  }
  for (auto orphan = static_cast<uint32_t>(resources.size()); orphan < units.size(); ++orphan) {
    std::string_view path = units[orphan].module_path;
    while (!path.empty() && !modules.contains(path)) path = module_path_of(path.substr(0, path.size() - 1));
    if (!path.empty()) units[modules.at(path)].orphans.edit().push_back(orphan);
  }
}

}  // namespace

std::string Units::without_keys(const std::string& address) {
  state::ResourceAddress plain;
  plain.module = address;
  std::string text = config_address(plain);
  // An address of a module alone has the dots of its empty type and name behind it.
  while (!text.empty() && text.back() == '.') text.pop_back();
  return text;
}

uint32_t Units::of(const state::ResourceAddress& address) const {
  return by_address_.at(config_address(address));
}

std::optional<uint32_t> Units::find(std::string_view config_address) const {
  const auto found = by_address_.find(config_address);
  return found == by_address_.end() ? std::nullopt : std::optional(found->second);
}

bool Units::has_long_chains() const {
  return std::ranges::any_of(units_, [](const Unit& unit) { return unit.depth > kDeepest; });
}

// Each unit's needs, direct or not, as sorted ranks; units with the same ones share the list. Along a chain these lists
// grow with the square of its length. Beyond kDeepest links they end at objects that have their own list in the state.
std::vector<state::Dependencies> dependencies_of(const Units& units, state::StringPool& pool) {
  std::vector<state::Dependencies> lists(units.size());
  if (std::ranges::all_of(units.order(), [&units](uint32_t unit) { return units[unit].needs.empty(); })) return lists;
  std::vector<uint32_t> by_text(units.size());
  for (uint32_t i = 0; i < by_text.size(); ++i) by_text[i] = i;
  std::sort(by_text.begin(), by_text.end(),
            [&units](uint32_t a, uint32_t b) { return units[a].config_address < units[b].config_address; });
  std::vector<uint32_t> rank(units.size());
  for (uint32_t i = 0; i < by_text.size(); ++i) rank[by_text[i]] = i;
  using Ranks = std::shared_ptr<const std::vector<uint32_t>>;
  std::vector<Ranks> all(units.size());
  std::vector<const std::string*> names(units.size());  // by rank, of those that are needed
  for (uint32_t unit : units.order()) {
    if (!units[unit].in_config || units[unit].needs.empty()) continue;
    uint32_t first = units[unit].needs[0];
    const auto goes_through = [&](uint32_t need) {
      return all[need] && (units[unit].depth <= kDeepest || !units[need].is_single);
    };
    if (units[unit].needs.size() == 1 && units[first].relay) {
      all[unit] = all[first];
      lists[unit] = lists[first];
    } else {
      std::vector<uint32_t> ranks;
      if (units[unit].needs.size() == 1) {  // a link of a chain, which may be long
        if (goes_through(first)) ranks = *all[first];
        ranks.insert(std::lower_bound(ranks.begin(), ranks.end(), rank[first]), rank[first]);
      } else {
        for (uint32_t need : units[unit].needs) {
          if (!units[need].relay) ranks.push_back(rank[need]);
          if (goes_through(need)) ranks.insert(ranks.end(), all[need]->begin(), all[need]->end());
        }
        std::sort(ranks.begin(), ranks.end());
        ranks.erase(std::unique(ranks.begin(), ranks.end()), ranks.end());
      }
      if (ranks.empty()) continue;
      auto list = std::make_shared<std::vector<const std::string*>>();
      list->reserve(ranks.size());
      for (uint32_t one : ranks) {
        if (names[one] == nullptr) names[one] = pool.intern(units[by_text[one]].config_address);
        list->push_back(names[one]);
      }
      all[unit] = std::make_shared<const std::vector<uint32_t>>(std::move(ranks));
      lists[unit] = std::move(list);
    }
  }
  return lists;
}

Units make_units(Desired& desired, state::State& state) {
  Units result;
  std::vector<Unit>& units = result.units_;
  const std::vector<DesiredResource>& resources = desired.resources();
  units.reserve(resources.size());
  result.by_address_.reserve(std::max(resources.size(), state.resources.size()));
  for (const DesiredResource& resource : resources) {
    Unit unit;
    unit.config_address = resource.config_address;
    unit.relay = resource.relay;
    unit.in_config = true;
    unit.is_data = resource.mode != state::Mode::kManaged;
    unit.is_single = !unit.is_data && !unit.relay && !resource.config_address.starts_with("module.") &&
                     desired.repetition(static_cast<uint32_t>(units.size())) == Repetition::kSingle;
    unit.in_check = resource.in_check;
    unit.create_before_destroy = resource.create_before_destroy;
    unit.needs = resource.needs;
    unit.config_needs = static_cast<uint32_t>(resource.needs.size());
    result.by_address_[unit.config_address] = static_cast<uint32_t>(units.size());
    units.push_back(std::move(unit));
  }
  for (StoredResource& stored : state.resources) {
    const auto& [address, resource] = stored;
    const std::string text = config_address(address);
    auto place = result.by_address_.find(text);
    if (place == result.by_address_.end()) {
      Unit unit;
      unit.config_address = *state.pool->intern(text);
      place = result.by_address_.emplace(unit.config_address, static_cast<uint32_t>(units.size())).first;
      unit.is_data = address.mode == state::Mode::kData;
      units.push_back(std::move(unit));
    }
    Unit& unit = units[place->second];
    unit.in_state.push_back(&stored);
    result.stored_.emplace_back(place->second, &stored);
  }
  for (const auto& [index, stored] : result.stored_) {
    if (units[index].in_config) continue;
    state::Dependencies last;
    for (const auto& [key, instance] : stored->second.instances) {
      if (!instance.current || !instance.current->dependencies || instance.current->dependencies == last) continue;
      last = instance.current->dependencies;
      for (const std::string* dependency : *last) {
        auto need = result.by_address_.find(*dependency);
        if (need != result.by_address_.end() && need->second != index) units[index].needs.push_back(need->second);
      }
    }
    std::vector<uint32_t>& needs = units[index].needs;
    std::sort(needs.begin(), needs.end());
    needs.erase(std::unique(needs.begin(), needs.end()), needs.end());
  }
  for (uint32_t unit = 0; unit < units.size(); ++unit) {
    for (uint32_t need : units[unit].needs) units[need].dependents.push_back(unit);
  }
  result.order_ = topological(units);
  for (const uint32_t index : result.order_) {
    Unit& unit = units[index];
    unit.module_path = module_path_of(unit.config_address);
    if (!unit.in_config) continue;
    for (const uint32_t need : unit.needs) unit.depth = std::max(unit.depth, units[need].depth + 1);
  }
  assign_orphans(resources, units);
  return result;
}

}  // namespace terrace::plan
