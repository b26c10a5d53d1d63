// The errors for edits that no order of steps can apply to a running cluster.
#pragma once

#include <string>
#include <vector>

#include "cluster/edits/uses.h"
#include "cluster/plans.h"
#include "diag/diagnostic.h"
#include "stacks/stacks.h"

namespace terrace::cluster {

// Returns one error for the conflicts of the first stack that has any. Those of later stacks often follow from them.
Diagnostics refuse_conflicts(const stacks::StackGraph& stacks, const Plans& plans,
                             const std::vector<StackObject>& objects, std::vector<const Use*> conflicts);

// Returns an error if a server of the stack rds has another name than its own, as after a restore by hand.
Diagnostics refuse_renamed_database(const Plans& plans);

// Returns an error if the plans give a database a size to which AWS cannot change it.
Diagnostics refuse_storage_change(const stacks::StackGraph& stacks, const Plans& plans);

}  // namespace terrace::cluster
