// The status of a stack, compared with its configuration and with AWS.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "plan/plan.h"
#include "state/state_store.h"

namespace terrace::cluster {

enum class Condition : uint8_t {
  kNeverCreated,
  kNoState,  // it has no state here, although the cluster runs
  kTakenDown,
  kUpToDate,
  kChanged,
  kDrifted,
  kPending,  // AWS has accepted its changes, and applies them later
  kInterrupted,
  kLocked,
  kUnreadable,
  kError
};

struct PendingChange {
  std::string text;
  std::string command;  // that applies it now
};

struct StackStatus {
  std::string name;
  std::vector<std::string> needs;  // the stacks that it depends on
  Condition condition = Condition::kUpToDate;
  std::size_t objects = 0;
  plan::Counts counts;
  std::vector<std::string> drifted;  // the address and changed attributes of each drifted object
  bool lacks_addresses = false;      // it has a listener, but none of the DNS records that should lead to it
  std::vector<PendingChange> pending;
  std::vector<std::string> errors;
  std::optional<state::LockInfo> lock;
};

}  // namespace terrace::cluster
