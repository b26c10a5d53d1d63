// The values with which a stack was last applied. A refusal uses them to name the edit that caused it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cluster/plans.h"
#include "stacks/stacks.h"

namespace terrace::cluster {

// Returns the plan's values and defaults as JSON text, for State::applied_values. Leaves out sensitive and ephemeral
// variables.
std::map<std::string, std::string> values_to_record(const plan::Plan& plan, const config::Module& root);

struct EditedValue {
  std::string name;
  std::string before;  // JSON text
  std::string after;
};

// Returns the edited variables that the resources in `stack` depend on. If there is none, returns those of the stacks
// that it depends on. If the state has no recorded values, the plan may still tell some of them.
std::vector<EditedValue> edits_behind(const stacks::StackGraph& stacks, const Plans& plans, const std::string& stack,
                                      const std::vector<state::ResourceAddress>& resources);

}  // namespace terrace::cluster
