// Makes a plan from a configuration and a state: refreshes the objects, has the providers plan the changes, and builds
// the execution graph. A PlanRun lives until its plan is applied or dropped, because apply resolves unknown values with
// the run's evaluator and providers.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/file_system.h"
#include "base/loop.h"
#include "base/random.h"
#include "diag/diagnostic.h"
#include "plan/desired.h"
#include "plan/ephemerals.h"
#include "plan/plan.h"
#include "plan/provider_table.h"
#include "plan/value_table.h"
#include "schema/provider.h"
#include "state/session.h"

namespace terrace::plan {

struct PlanOptions {
  Mode mode = Mode::kNormal;
  bool refresh = true;
  bool minimal_refresh = false;       // refresh only the objects that would otherwise change
  std::vector<std::string> excludes;  // addresses to leave out, with their dependents
  std::vector<std::string> targets;   // addresses of resources, instances or modules
  bool warns_of_targets = true;       // false if a command chose the targets, not the user
  std::vector<std::string> replaces;  // addresses of instances
  // With Mode::kRefreshOnly: an output that needs objects which do not exist yet keeps its value, and is no error.
  bool keeps_unfinished_outputs = false;
  // Other stacks may use the objects. No create or update then waits for a deletion unless it has to.
  bool has_outside_users = false;
  std::map<std::string, Variable> variables;
};

// Turns the errors of a data source in a `check` block into warnings, and records that the check failed.
Diagnostics check_failed(Desired& desired, uint32_t unit, const DesiredInstance& instance, Diagnostics errors);

class PlanRun {
 public:
  PlanRun(Environment environment, Desired& desired, state::StateSession& session);
  ~PlanRun();

  // Recovers from a killed run, then plans. After an error, the plan is partial and marked as errored.
  Task<Diagnostics> make(PlanOptions options);
  // Uses a saved plan instead. Fails with "Saved plan is stale" if the state has changed since.
  Diagnostics restore(Plan plan);
  // Fills in PlannedResource::dependencies. Only plans that are applied or saved need them, and they can be large.
  void add_dependencies();

  Plan& plan() { return plan_; }
  const Plan& plan() const { return plan_; }
  Environment& environment() { return environment_; }
  Desired& desired() { return desired_; }
  ProviderTable& providers() { return providers_; }
  Ephemerals& ephemerals() { return ephemerals_; }

 private:
  friend class Planner;
  Environment environment_;
  Desired& desired_;
  state::StateSession& session_;
  ProviderTable providers_;
  Ephemerals ephemerals_{environment_, desired_, providers_};
  Plan plan_;
  bool has_dependencies_ = false;
};

}  // namespace terrace::plan
