// Changes the state of a stack without a plan.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "cluster/cluster_directory.h"

namespace terrace::cluster {

// Saves the state if `edit` returns true. Without `lock_timeout`, it does not lock the state.
Status<> edit_state(Directory& directory, const std::string& stack, std::optional<Duration> lock_timeout,
                    const std::function<bool(state::State&)>& edit);

// Lets `edit` change the attributes of each managed object of a type. Returns whether it has returned true for any.
bool edit_objects(state::State& state, const std::string& type,
                  const std::function<bool(nlohmann::ordered_json&)>& edit);

}  // namespace terrace::cluster
