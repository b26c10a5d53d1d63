// Creates an object of a resource type, and recovers the object of an interrupted create.
#pragma once

#include "aws/provider/table.h"

namespace terrace::aws {

// Creates the object in context.planned. `read` fills context.state from the API, with null if the object is missing.
Task<bool> create_object(Context& context, Hook read);

// Returns how much of its timeout an interrupted create has already used, if this call recovers one.
Duration time_spent(const Context& context);

// Finds the object that the intent context.token created and fills context.state. The id stays null if there is none.
Task<bool> recover_object(Context& context, Hook read);

}  // namespace terrace::aws
