// What an operator's stop means for a rollout.
#pragma once

#include "node/apps/deploy/step.h"

namespace terrace::node {

// Returns what the rollout stops now. The services that finish their work go first, while they still have the others.
StoppedServices due_stops(const AppView& view, const StoppedServices& present);

}  // namespace terrace::node
