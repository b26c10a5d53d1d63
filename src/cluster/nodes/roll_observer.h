// Turns each look at a role into the view from which the next step of its roll is decided.
#pragma once

#include "cluster/nodes/roll_effects.h"
#include "cluster/nodes/roll_step.h"

namespace terrace::cluster {

class RollObserver {
 public:
  // Leaves what the roll itself has put into `view`.
  void update(RollView& view, const RollFacts& facts);

 private:
  void update_applications(RollView& view, const RollFacts& facts);

  bool has_seen_report_ = false;
  std::map<std::string, uint64_t> tasks_before_;  // each application's running tasks at the first look
};

}  // namespace terrace::cluster
