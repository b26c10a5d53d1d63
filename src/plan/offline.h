// Evaluates a configuration with the values of its variables, but without a state, credentials or network.
#pragma once

#include <functional>
#include <string_view>

#include "plan/configured.h"

namespace terrace::plan {

// Returns the outputs that an instance of a terraform_remote_state data source reads, or an unknown value.
using RemoteOutputs = std::function<lang::Value(std::string_view config_address, const state::InstanceKey& key)>;

// Returns the root outputs as an object, and the errors that every plan with these values would have: failed validation
// rules and preconditions, invalid expressions, and arguments that a provider rejects. A failed `check` block is a
// warning. Whatever a provider or a state would tell is unknown. `desired` must have passed validate().
Checked<lang::Value> evaluate_offline(Configured& desired, schema::ProviderRegistry& registry,
                                      const RemoteOutputs& remote_outputs);

}  // namespace terrace::plan
