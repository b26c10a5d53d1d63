// The progress of one stack in a run across stacks. cluster_run.cpp plans it, cluster_apply.cpp applies it, and
// cluster_report.cpp prints the result.
#pragma once

#include <memory>
#include <string>

#include "apply/apply.h"
#include "apply/operation.h"
#include "base/loop.h"
#include "cli/views/run_view.h"
#include "cluster/edits/stack_order.h"
#include "diag/diagnostic.h"

namespace terrace::cli {

// The outcome of a stack that an apply left as it was.
inline constexpr const char* kStackUnchanged = "no changes";

struct StackRun {
  explicit StackRun(Loop& loop) : planned(loop), usable(loop), finished(loop) {}
  std::unique_ptr<RunView> view;  // with -json
  std::unique_ptr<apply::Operation> operation;
  Diagnostics diagnostics;
  cluster::StackOrder order;
  Event planned;
  Event usable;       // only its final deletions are left, so the stacks that depend on it can start
  Event finished;     // its apply has ended, or will not start
  bool made = false;  // there is a plan, perhaps with errors
  bool failed = false;
  std::string needs_failed;  // the stack whose failed plan kept this one from being planned
  bool changed = false;      // by this run
  bool not_applied = false;  // the stacks that depend on it cannot start
  std::string outcome;       // of the apply, for the summary
  int added = 0;             // the objects that this run added, updated and destroyed
  int updated = 0;
  int destroyed = 0;
};

// Returns the first error as one line, with the number of further errors.
std::string first_error(const Diagnostics& diagnostics);

}  // namespace terrace::cli
