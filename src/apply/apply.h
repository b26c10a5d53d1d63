// Runs a plan's execution graph: the only place that changes anything outside. The commands and stacks call it; it
// decides nothing that the plan has not decided.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/processes.h"
#include "base/random.h"
#include "diag/diagnostic.h"
#include "plan/plan.h"
#include "plan/plan_run.h"
#include "state/session.h"

namespace terrace::plan {
class PlanRun;
}

namespace terrace::apply {

// Told of what happens, in order; renders nothing itself.
class Observer {
 public:
  // One running change. References stay valid for the call.
  struct Event {
    const plan::ResourceChange& change;
    const plan::PlannedResource& resource;
    std::string address;  // instance address, "(deposed object 1a2b3c4d)" not included
    plan::Step step;      // kCreate, kUpdate, kDelete, kDeleteReplaced, kReadData
    std::string deposed;  // of the object that is deleted; empty for the current one
    std::string id;       // the object's id attribute where it has one, before or after the step
    Duration elapsed{0};
  };
  virtual ~Observer() = default;
  virtual void imported(const std::string& /*address*/, const std::string& /*id*/) {}  // by an `import` block
  virtual void started(const Event&) {}
  virtual void still_running(const Event&) {}  // every ten seconds
  virtual void completed(const Event&) {}
  virtual void failed(const Event&) {}
  // A provisioner ("local-exec") of the object at `address` begins, says a line, and ends.
  virtual void provisioning(const std::string& /*address*/, const std::string& /*provisioner*/) {}
  virtual void provisioner_said(const std::string& /*address*/, const std::string& /*provisioner*/,
                                const std::string& /*line*/) {}
  virtual void provisioned(const std::string& /*address*/, const std::string& /*provisioner*/, bool /*failed*/) {}
};

// Set by a signal; looked at before each step begins.
struct Interrupt {
  bool requested = false;
};

struct Options {
  int parallelism = 10;
  const Interrupt* interrupt = nullptr;  // may be null
  Observer* observer = nullptr;          // may be null
  Processes* processes = nullptr;        // runs provisioners; may be null where there are none
  std::string directory;                 // of the root module, where provisioners run; empty for the process's own
  // The steps to hold back, by their index in the graph; empty for none. No other step waits for them.
  std::vector<bool> held;
  // Is called when all other steps have succeeded and the state is saved with its outputs. The held steps run if it
  // returns true. Without it they are left to a later plan, and the outputs stay as they are.
  std::function<Task<bool>()> resume;
  std::map<std::string, std::string> applied_values;  // stored in the state if no step fails
};

struct ApplyResult {
  Diagnostics diagnostics;
  int added = 0;
  int changed = 0;
  int destroyed = 0;
  int imported = 0;
  int forgotten = 0;
  bool interrupted = false;
  std::vector<std::string> skipped;  // addresses of changes that were not begun because others failed or Ctrl-C came
};

// Carries the plan out. `evaluation` is the planner's own for this plan (Planned::run, or one restored from a plan
// file); the state of `session` becomes what was made, is journaled on the way and is written once at the end, also
// after errors.
Task<ApplyResult> apply(plan::PlanRun& run, state::StateSession& session, Loop& loop, Random& random, Options options);

}  // namespace terrace::apply
