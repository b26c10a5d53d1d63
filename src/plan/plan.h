// A plan as data: what was read, what will change and in which order. The planner makes it, the commands show it, a
// plan file keeps it, apply runs it and decides nothing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/rarely_set.h"
#include "diag/diagnostic.h"
#include "lang/path.h"
#include "lang/value.h"
#include "plan/execution_graph.h"
#include "state/state.h"

namespace terrace::plan {

enum class Mode : uint8_t { kNormal, kDestroy, kRefreshOnly };

enum class Action : uint8_t {
  kNoOp,
  kCreate,
  kRead,  // a data source whose configuration the apply will complete
  kUpdate,
  kDelete,
  kDeleteThenCreate,
  kCreateThenDelete,
  kForget,            // leaves the state without being destroyed
  kCreateThenForget,  // a replacement that leaves the old object as it is
};
inline bool is_replace(Action action) {
  return action == Action::kDeleteThenCreate || action == Action::kCreateThenDelete ||
         action == Action::kCreateThenForget;
}

// Why an action was chosen, by Terraform's names in its JSON output (action_reason()).
enum class ActionReason : uint8_t {
  kNone,
  kReplaceBecauseTainted,
  kReplaceBecauseCannotUpdate,
  kReplaceByRequest,
  kReplaceByTriggers,
  kDeleteBecauseNoResourceConfig,
  kDeleteBecauseNoModule,
  kDeleteBecauseWrongRepetition,
  kDeleteBecauseCountIndex,
  kDeleteBecauseEachKey,
  kDeleteBecauseNoMoveTarget,
  kReadBecauseConfigUnknown,
  kReadBecauseDependencyPending,
  kReadBecauseCheckNested,
};
// "replace_because_tainted"; empty for kNone.
const char* action_reason(ActionReason reason);

// What is common to the instances of one resource.
struct PlannedResource {
  state::ResourceAddress address;
  // As the state writes it: provider["..."].alias. The pool of Plan::prior_state has the text.
  const std::string* provider = nullptr;
  state::Dependencies dependencies;    // what the new objects' state will say: PlanRun::add_dependencies()
  bool create_before_destroy = false;  // its own or one that depends on it asks for it
  bool in_config = false;
  uint32_t unit = 0;  // where it is in the configuration: the index among Desired::resources()
};

// What few changes have.
struct ChangeDetails {
  std::vector<lang::Path> replace_paths;  // attributes that force the replacement
  std::string private_data;               // of the provider's plan, for its apply
  std::string importing_id;               // of an import block; empty where nothing is imported
  bool by_identity = false;               // then that is the identity, as JSON
  std::string previous_address;           // where the object was before it moved; empty where it did not
};

// A change of one object. `before` and `after` have the marks of configuration and schema; `after` is unknown where
// only the apply will tell. Both are of the resource type's object; a missing side is null of it.
struct ResourceChange {
  uint32_t resource = 0;  // Plan::resources
  Action action = Action::kNoOp;
  ActionReason reason = ActionReason::kNone;
  state::InstanceKey key;
  std::string deposed;  // key of a deposed object; empty for the current one
  lang::Value before;
  lang::Value after;
  lang::Value config;  // what the block says, without marks; unknown parts are evaluated by the apply
  RarelySet<ChangeDetails> details;
};

struct OutputChange {
  Action action = Action::kNoOp;  // create, update, delete or no-op
  lang::Value before;             // null where there was none
  lang::Value after;              // marked, perhaps unknown
  bool sensitive = false;
  // Before or after: then neither value is shown.
  bool is_hidden() const { return sensitive || before.has(lang::Marks::kSensitive); }
};

// An object that refreshing found changed outside of the configuration's runs.
struct Drift {
  uint32_t resource = 0;
  state::InstanceKey key;
  std::string deposed;
  std::string previous_address;     // where a moved object was, in a run that only refreshes
  Action action = Action::kUpdate;  // update or delete; no-op for an object that only moved
  lang::Value before;               // as the state had it
  lang::Value after;                // as the provider found it
};

struct Variable {
  lang::Value value;
  bool sensitive = false;
};

struct Plan {
  Mode mode = Mode::kNormal;
  std::string timestamp;  // RFC 3339; plantimestamp()
  std::vector<std::string> targets;
  std::vector<std::string> excludes;
  std::vector<std::string> replaces;
  std::map<std::string, Variable> variables;

  std::vector<PlannedResource> resources;
  std::vector<ResourceChange> changes;  // by resource, then key; no-ops among them
  std::vector<Drift> drift;
  std::map<std::string, OutputChange> outputs;  // of the root module, no-ops among them
  std::vector<state::CheckResult> checks;

  state::State prior_state;    // refreshed; what the plan starts from
  state::State initial_state;  // lineage, serial and outputs as the state file had them; no resources
  ExecutionGraph graph;
  bool errored = false;  // planning ended with errors: what is there is not the whole

  // -target or -exclude leave something out.
  bool is_partial() const { return !targets.empty() || !excludes.empty(); }
  const PlannedResource& resource_of(const ResourceChange& change) const { return resources[change.resource]; }
  std::string address_of(const ResourceChange& change) const {
    return resources[change.resource].address.instance_text(change.key);
  }
};

struct Counts {
  int create = 0;
  int update = 0;
  int destroy = 0;
  int import = 0;
  int forget = 0;
};
// As `Plan: 1 to add, 2 to change, 0 to destroy` counts: a replacement is one of each, reads and no-ops are none.
Counts count_changes(const Plan& plan);

// True when applying would change a resource, the outputs or, in the refresh-only mode, the state's objects.
bool applyable(const Plan& plan);
// What `-detailed-exitcode` calls changes.
bool has_changes(const Plan& plan);

// The root outputs as they will be, as one object: unknown where only the apply will tell, without marks. What a
// sibling stack that is planned in the same run is given.
lang::Value planned_outputs(const Plan& plan);

}  // namespace terrace::plan
