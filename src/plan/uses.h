// Lists the provider types that a configuration or a state uses.
#pragma once

#include <vector>

#include "config/object_graph.h"
#include "lang/function.h"
#include "schema/provider.h"
#include "schema/uses.h"
#include "state/state.h"

namespace terrace::plan {

// Returns every type that the configuration names, once each, and its declarations of providers.
std::vector<schema::TypeUse> uses_of(const config::ObjectGraph& graph);

// Returns every type that has objects in the state. The configuration may no longer name it.
std::vector<schema::TypeUse> uses_of(const state::State& state);

// Returns the configuration's types, except those that have no instances for any values of the variables. A module may
// have blocks for providers that its callers do not use. The instances of the types in `registry` are evaluated.
std::vector<schema::TypeUse> needed_uses(const config::Configuration& configuration, const config::ObjectGraph& graph,
                                         lang::FunctionContext functions, schema::ProviderRegistry& registry);

}  // namespace terrace::plan
