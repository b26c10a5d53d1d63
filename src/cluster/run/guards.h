// The guards of a change of stacks. guards.cpp has the table of all, and gate.h walks it.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/consent.h"
#include "cluster/edits/data_loss.h"
#include "cluster/edits/protections.h"
#include "cluster/edits/stack_order.h"
#include "cluster/plans.h"

namespace terrace::cluster {

// What the command line says about a change.
struct Intent {
  plan::Mode mode = plan::Mode::kNormal;
  Consent consent = {};
  bool is_in_folder = false;    // of one stack, where an apply has no order across stacks, and lifts no protection
  bool is_saved = false;        // the run may do what a saved plan shows, and no less
  bool is_targeted = false;     // by -target or -exclude
  bool force = false;           // `down -force`
  std::string listed_app = {};  // if set, the run may list this application, and do nothing else
  bool takes_lock = true;       // the cluster's
  Duration lock_timeout{0};
};

struct StacksChange {
  Intent intent;
  bool applies = false;                  // false for a plan
  std::vector<std::string> names = {};   // as on the command line
  std::vector<std::string> stacks = {};  // of the run, including those whose plan failed
  Plans plans = {};
  std::vector<Node> rolled = {};               // the nodes that the command replaces after the apply
  std::set<std::string> destroyed_roles = {};  // as in Effects

  bool destroys() const { return intent.mode == plan::Mode::kDestroy; }
  Effects effects() const { return {plans, rolled, !destroys() && !intent.is_in_folder, destroyed_roles}; }
};

// What the guards have found, for the question and for the apply.
struct GuardFindings {
  StackOrders orders;
  Losses losses;
  // A destroy across stacks lifts these protections, leaves these shared objects in AWS, and deletes these copies.
  std::vector<Protection> protections;
  std::vector<Protection> shared;
  std::set<std::string> copies;  // see stored_copies()
};

// What a guard works on.
struct GuardReview {
  Directory& directory;
  const StacksChange& change;
  Plans plans;  // those in the guard's scope
  GuardFindings& findings;
};

struct Guard {
  enum class Scope : uint8_t {
    kEveryStack,
    kPlatform,  // the stacks that terrace brings
  };
  enum class Mode : uint8_t {
    kAnyMode,
    kEdit,  // a run that neither destroys nor only refreshes
    kDestroy,
  };
  enum class Moment : uint8_t {
    kStart,     // before a plan or an apply opens the states
    kValues,    // once the values are known: before the plan, or in a stack's folder after it
    kPlan,      // on the plans; `status` reports these errors, too
    kApproval,  // before the question of an apply that has changes
    kLocked,    // under the cluster's lock, after the question
  };
  // Whether the guard runs again after a question, which may have been open for long.
  enum class Repeat : uint8_t { kOnce, kAgain };

  const char* name;
  Scope scope;
  Mode mode;
  Moment moment;
  Repeat repeat;
  // Changes nothing. It rejects the change by failing, or with an error among its diagnostics.
  Result<Diagnostics> (*check)(const GuardReview& review);
};

// Returns all guards, in the order in which they run.
std::span<const Guard> guards();

// Returns the error for protected objects that a destroy may not delete without -force.
Failure<Error> needs_force(const stacks::StackGraph& stacks, const StacksChange& change,
                           const std::vector<Protection>& protections);

}  // namespace terrace::cluster
