// The resources of configuration and state together, each once whatever its module and instances: what the planner
// walks and the execution graph is drawn between. Internal to src/plan.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "plan/desired.h"
#include "state/state.h"

namespace terrace::plan {

// A resource in the state that the units were made from.
using StoredResource = std::pair<const state::ResourceAddress, state::Resource>;

struct Unit {
  std::string_view config_address;  // Desired or the state's pool has the text
  std::string_view module_path;     // its start: "module.a.module.b.", or empty
  bool in_config = false;
  bool is_data = false;    // or ephemeral: it is only read
  bool is_single = false;  // managed, and always exactly one object
  bool in_check = false;   // DesiredResource::in_check
  bool relay = false;      // DesiredResource::relay
  bool create_before_destroy = false;
  uint32_t config_needs = 0;                 // how many of the needs the walk waits for
  uint32_t depth = 0;                        // the length of the longest chain of needs
  std::vector<uint32_t> needs;               // by the configuration; by the state where it is not in the configuration
  std::vector<uint32_t> dependents;          // the other way round
  RarelySet<std::vector<uint32_t>> orphans;  // of a module's relay: its resources that only the state has
  std::vector<StoredResource*> in_state;     // by module instance
};

class Units {
 public:
  const Unit& operator[](uint32_t index) const { return units_[index]; }
  Unit& at(uint32_t index) { return units_[index]; }
  uint32_t size() const { return static_cast<uint32_t>(units_.size()); }
  // The unit of a resource in the state that the units were made from.
  uint32_t of(const state::ResourceAddress& address) const;
  // The unit of an address in the dependencies of a stored object, if there still is one.
  std::optional<uint32_t> find(std::string_view config_address) const;
  // Those resources in the state's order, each with its unit.
  const std::vector<std::pair<uint32_t, StoredResource*>>& stored() const { return stored_; }
  // Needs before dependents; the configuration's come in its own order.
  const std::vector<uint32_t>& order() const { return order_; }
  // Whether dependencies_of() leaves out distant dependencies.
  bool has_long_chains() const;
  static std::string without_keys(const std::string& address);

 private:
  friend Units make_units(Desired& desired, state::State& state);
  std::vector<Unit> units_;  // those of Desired::resources() first, by the same index
  std::unordered_map<std::string_view, uint32_t> by_address_;
  std::vector<std::pair<uint32_t, StoredResource*>> stored_;
  std::vector<uint32_t> order_;
};

Units make_units(Desired& desired, state::State& state);

// By unit: every resource that it needs, directly or not, as the state says it. `pool` keeps the strings.
std::vector<state::Dependencies> dependencies_of(const Units& units, state::StringPool& pool);

}  // namespace terrace::plan
