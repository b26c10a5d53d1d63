// What an operator's stop means for a rollout. These are pure functions.
#pragma once

#include "app/composition.h"
#include "node/apps/deploy/step.h"

namespace terrace::node {

// Returns what the rollout stops now. The services that finish their work go first, while they still have the others.
StoppedServices due_stops(const AppView& view, const StoppedServices& present);

// Returns the target's scales, with 0 for each service that is stopped.
Scales scales_in_effect(const AppRecord& record, const Composition& composition);

}  // namespace terrace::node
