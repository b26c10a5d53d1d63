// Finds the objects that plans remove while another stack, a database or a running node uses them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "cluster/groups.h"
#include "cluster/plans.h"
#include "stacks/stacks.h"

namespace terrace::cluster {

// A managed object, before and after its stack's plan.
struct StackObject {
  std::string stack;
  state::ResourceAddress resource;
  std::string address;                           // of the instance
  const plan::ResourceChange* change = nullptr;  // null if this run does not plan the object
  nlohmann::json before;                         // null if it is created
  nlohmann::json after;                          // null if it is deleted; unknown attributes are null

  // Returns whether the plan deletes or replaces it.
  bool is_removed() const;
};

// Returns whether `change` deletes an object, with or without a replacement.
bool removes(const plan::ResourceChange& change);

// Returns the objects of the stacks in `plans`, and of the stacks in `others`, which this run leaves as they are.
std::vector<StackObject> stack_objects(const Plans& plans, const std::map<std::string, const state::State*>& others);

struct Use {
  enum class End : uint8_t {
    kNever,       // the user still needs the object after the apply
    kNotPlanned,  // this run does not plan the user
    kUpdate,      // the user changes over to something else
    kRemoval,     // the user is deleted or replaced
  };
  const StackObject* object = nullptr;
  const StackObject* user = nullptr;  // for a node, its group; null if no state has that
  std::string how;                    // "node i-0123 of etcd runs in it"
  End end = End::kNever;
};

// Returns the uses of removed objects by objects of other stacks, and by databases.
std::vector<Use> uses_by_objects(const std::vector<StackObject>& objects, const stacks::StackGraph& stacks);

// Returns the uses of removed objects by running nodes: their subnet, route, security groups, role and bucket. An
// update that leaves a node without its route is a use, too.
std::vector<Use> uses_by_nodes(const std::vector<StackObject>& objects, const std::vector<Group>& groups);

// Returns whether `change` could take something from a running node, so that the nodes have to be read.
bool may_concern_nodes(const plan::Plan& plan, const plan::ResourceChange& change);

}  // namespace terrace::cluster
