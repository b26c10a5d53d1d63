// The providers that planning and applying share.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "plan/desired.h"
#include "plan/environment.h"

namespace terrace::plan {

// The providers of a run by state address, created and configured on first use.
class ProviderTable {
 public:
  ProviderTable(Environment environment, Desired& desired);
  // Returns the provider, configured with the current values of its block. While the block has unknown values, each
  // call configures it again. On failure, returns nullptr and adds to `diagnostics`.
  Task<schema::Provider*> get(std::string address, Diagnostics& diagnostics);
  // Returns `provider`, which get() returned for `address`, unless a test overrides this instance.
  schema::Provider* for_instance(schema::Provider* provider, const std::string& address,
                                 const state::ResourceAddress& resource, const state::InstanceKey& key) const;
  // Drops the providers whose blocks have ephemeral values, between plan and apply. get() creates them again.
  void drop_ephemeral();
  // Calls schema::Provider::remove_marks() on every provider.
  Task<Diagnostics> remove_marks();
  // Returns true if nothing in the provider's block depends on a resource.
  bool independent(const std::string& address) const;
  // Returns false while the provider's block has unknown values. Its objects can then be planned, but not read.
  bool configured(const std::string& address) const {
    auto slot = slots_.find(address);
    return slot != slots_.end() && slot->second.configured;
  }
  const schema::TypeSchema* type_schema(const std::string& source, state::Mode mode, const std::string& type);

 private:
  struct Slot {
    std::unique_ptr<schema::Provider> provider;
    int desired = -1;
    bool configured = false;
    bool failed = false;
    bool is_ephemeral = false;
    std::unique_ptr<Event> configuring;  // set when the task that configures it is done
  };
  Environment environment_;
  Desired& desired_;
  std::map<std::string, Slot> slots_;
  std::vector<std::unique_ptr<Event>> finished_;  // kept alive for tasks that have yet to resume
};

// Returns `registry.terraform.io/hashicorp/aws` for `provider["registry.terraform.io/hashicorp/aws"].west`.
std::string provider_source(const std::string& address);
// Returns the address without instance keys: "module.a.aws_vpc.main".
std::string config_address(const state::ResourceAddress& address);

// Returns the schema of a resource in the state, or null if no available provider has it.
const schema::TypeSchema* schema_of(schema::ProviderRegistry& registry, const std::string& provider,
                                    const state::ResourceAddress& address);

}  // namespace terrace::plan
