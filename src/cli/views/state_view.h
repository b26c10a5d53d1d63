// Reading a state file and showing its objects: for show, state, console and the commands across stacks.
#pragma once

#include <optional>
#include <string>

#include "cli/context.h"
#include "lang/value.h"
#include "schema/provider.h"
#include "state/state.h"

namespace terrace::cli {

// One object as `state show` prints it.
std::string object_listing(schema::ProviderRegistry& registry, const state::ResourceAddress& address,
                           const state::Resource& resource, const state::InstanceKey& key, const std::string& deposed,
                           const state::Object& object, bool color);

// Every object of a state as `show` lists it.
std::string state_text(schema::ProviderRegistry& registry, const state::State& state, bool color);

}  // namespace terrace::cli
