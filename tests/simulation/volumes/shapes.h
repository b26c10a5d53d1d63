// Generates Compose files with volumes of all kinds, and the edits that teams make to them.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "app/composition.h"
#include "simulation/scenario.h"

namespace terrace::simulation {

// Somebody has filled this volume on one node before the first deploy.
inline constexpr const char* kExternalVolume = "imported";

template <typename Range>
auto one_of(Scenario& dice, const Range& range) {
  return *std::next(std::begin(range), dice.draw_below(static_cast<int>(std::size(range))));
}

nlohmann::json new_project(Scenario& dice);
nlohmann::json edited_project(Scenario& dice, nlohmann::json project);

// Returns the version that `terrace apps deploy` stores for a project.
app::Composition stored_version(const nlohmann::json& project);

}  // namespace terrace::simulation
