// Finds what was added outside of terrace to the cluster's security groups, route tables and roles. No plan shows such
// an addition, because it is an object of its own that no state has.
#pragma once

#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "config/module.h"
#include "state/state.h"

namespace terrace::cluster {

struct Addition {
  std::string stack;    // that has the object
  std::string address;  // of the object in that stack
  std::string id;       // of the object in AWS
  std::string object;   // "the security group harbor-etcd (sg-0123)"
  std::string kind;     // stable, for scripts: "ingress_rule"
  std::string text;     // "an ingress rule for tcp port 22 from 0.0.0.0/0"
  std::string command;  // removes the addition
};

struct Additions {
  struct Unchecked {
    std::string what;  // "The security groups"
    std::string why;
    bool is_denied = false;
  };
  std::vector<Addition> found;
  std::vector<Unchecked> unchecked;
};

struct StackObjects {
  std::string name;
  const state::State* state = nullptr;
  // Null if the stack's objects are not to be checked. What it manages in other stacks' objects still counts.
  const config::Module* root = nullptr;
};

// `stacks` must have every state of the cluster. `profile` goes into the commands.
Task<Additions> find_additions(aws::Backend& backend, std::vector<StackObjects> stacks, std::string profile);

}  // namespace terrace::cluster
