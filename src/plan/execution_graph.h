// What apply does, as a graph by index: steps and what each has to wait for. Instances of one resource do not know each
// other's: a group node stands between resources, so that n instances that need m others cost n + m edges.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "state/state.h"

namespace terrace::plan {

enum class Step : uint8_t {
  kCreate,          // of a change that creates or replaces
  kUpdate,          // in place
  kDelete,          // of the current object, or the one that a change names by its deposed key
  kDeleteReplaced,  // the old object of a create-then-delete, deposed when the create began
  kReadData,        // a data source that waited for the apply
  kForget,          // out of the state only
  kCreatesDone,     // group: everything of a resource that others wait for before they begin
  kDestroysDone,    // group: everything of a resource that is destroyed
};

struct Node {
  Step step = Step::kCreate;
  uint32_t subject = 0;  // Plan::changes; Plan::resources for the groups
};

class ExecutionGraph {
 public:
  void reserve(size_t nodes) {
    nodes_.reserve(nodes);
    needs_.reserve(nodes);
  }
  uint32_t add(Step step, uint32_t subject) {
    nodes_.push_back(Node{step, subject});
    needs_.emplace_back();
    return static_cast<uint32_t>(nodes_.size() - 1);
  }
  // `node` starts when `needed` has succeeded.
  void add_edge(uint32_t node, uint32_t needed) { needs_[node].push_back(needed); }

  size_t size() const { return nodes_.size(); }
  const std::vector<Node>& nodes() const { return nodes_; }
  const std::vector<uint32_t>& needs(uint32_t node) const { return needs_[node]; }
  // Such a plan could never be carried out.
  bool has_cycle() const;
  // Returns a number for each node. Two nodes have the same number if they are part of one cycle.
  std::vector<uint32_t> components() const;

 private:
  std::vector<Node> nodes_;
  std::vector<std::vector<uint32_t>> needs_;
};

}  // namespace terrace::plan
