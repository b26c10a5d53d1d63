// Checks a configuration as far as that can be done without values of variables, state, credentials or network:
// `terrace validate` and whoever wants to fail early.
#pragma once

#include "config/object_graph.h"
#include "diag/diagnostic.h"
#include "lang/function.h"
#include "schema/provider.h"

namespace terrace::plan {

// Every block decoded by its schema and validated by its provider, with variables, resources and the outputs of
// modules unknown. In blocks that may have no instance, only wrong names in local modules are errors.
Diagnostics validate(const config::Configuration& configuration, const config::ObjectGraph& graph,
                     lang::FunctionContext functions, schema::ProviderRegistry& providers);

// The root's variables, with nothing known of them.
std::map<std::string, lang::Value> unknown_variables(const config::Module& root);

}  // namespace terrace::plan
