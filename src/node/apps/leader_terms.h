// This node's terms as the swarm's leader. Each has its own Applications, so what it has cached ends with it.
#pragma once

#include <memory>
#include <utility>

#include "node/apps/applications.h"

namespace terrace::node {

class LeaderTerms {
 public:
  explicit LeaderTerms(Applications::Parts parts) : parts_(std::move(parts)) {}

  // Runs one pass, with `became_leader` in a new term. Skips it while the last term is_busy().
  Task<void> reconcile(bool became_leader);
  // Ends the current term, if any, and returns at once. The term gets no new work, and is destroyed when its tasks
  // have ended. Do not call it during a pass.
  void end();

  // Returns null between two terms. Keep the pointer while awaiting one of its methods.
  std::shared_ptr<Applications> current() const { return current_; }

 private:
  Applications::Parts parts_;
  std::shared_ptr<Applications> current_;
  std::weak_ptr<Applications> last_;
};

}  // namespace terrace::node
