// A rolling replacement of a role's nodes through their Auto Scaling group. A node is terminated when its successor is
// ready, or within the limit of -max-unavailable. If the first new node fails, the role is rolled back.
#pragma once

#include "cluster/consent.h"
#include "cluster/nodes/roll_effects.h"

namespace terrace::cluster {

struct RollOptions {
  std::string role;
  bool dry_run = false;
  Consent consent = {};
  bool is_planned = false;  // approved with a plan, which did not name volumes
  bool all = false;
  bool back = false;
  std::optional<int64_t> max_unavailable = {};
  std::optional<int64_t> max_surge = {};
  std::optional<Duration> timeout = {};
};

Status<> roll(const Cluster& cluster, Reporter& reporter, RollEffects& effects, const RollOptions& options);

}  // namespace terrace::cluster
