// The values that expressions see after a plan or an apply, for test assertions and for the console.
#include "plan/plan_run.h"
#include "state/stored_value.h"
#include "state/value_json.h"

namespace terrace::plan {

namespace {

using lang::Value;

class Filler {
 public:
  Filler(ValueTable& values, const Desired& desired, schema::ProviderRegistry& providers)
      : values_(values), providers_(providers) {
    for (uint32_t i = 0; i < desired.resources().size(); ++i) {
      if (desired.resources()[i].mode != state::Mode::kEphemeral) values_.begin(i);
      if (!desired.resources()[i].relay) units_.emplace(desired.resources()[i].config_address, i);
    }
  }

  void take(const state::State& state, bool only_data) {
    for (const auto& [address, resource] : state.resources) {
      const auto unit = units_.find(config_address(address));
      const schema::TypeSchema* type = schema_of(providers_, resource.provider, address);
      if (unit == units_.end() || type == nullptr || (only_data && address.mode != state::Mode::kData)) continue;
      for (const auto& [key, instance] : resource.instances) {
        std::optional<Value> value = instance.current ? stored_value(*instance.current, *type) : std::nullopt;
        if (value) values_.set(unit->second, *type, address.module, key, *std::move(value));
      }
    }
  }

  void take(const Plan& plan) {
    for (const ResourceChange& change : plan.changes) {
      const PlannedResource& resource = plan.resource_of(change);
      const auto unit = units_.find(config_address(resource.address));
      const schema::TypeSchema* type = schema_of(providers_, *resource.provider, resource.address);
      if (unit == units_.end() || type == nullptr || !change.deposed.empty() || change.after.is_null()) continue;
      values_.set(unit->second, *type, resource.address.module, change.key, change.after);
    }
  }

 private:
  ValueTable& values_;
  schema::ProviderRegistry& providers_;
  std::map<std::string, uint32_t> units_;
};

}  // namespace

std::unique_ptr<ValueTable> values_after(const Plan& plan, const state::State* applied, const Desired& desired,
                                         schema::ProviderRegistry& providers) {
  auto values = std::make_unique<ValueTable>(desired);
  Filler filler(*values, desired, providers);
  if (applied != nullptr) {
    filler.take(*applied, false);
  } else {
    filler.take(plan.prior_state, true);
    filler.take(plan);
  }
  return values;
}

}  // namespace terrace::plan
