// The swarm agent of one node: polls, decides (node/swarm/swarm.h) and performs one step, in a loop. terraced and the
// simulation both run it.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/result.h"
#include "node/etcd/effects.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/swarm.h"

namespace terrace::node {

// Docker's engine on this node, and its data. Errors are Docker's messages.
class SwarmEngine {
 public:
  virtual ~SwarmEngine() = default;
  virtual Task<Result<Engine, std::string>> poll() = 0;
  // Creates a swarm. With `force`, continues the current one without its other managers.
  virtual Task<Status<std::string>> init(bool force) = 0;
  // Joins as a drained worker, through one of `addresses`.
  virtual Task<Status<std::string>> join(std::vector<std::string> addresses, std::string token) = 0;
  // Leaves the current swarm and deletes the record. The node's tasks stop.
  virtual Task<Status<std::string>> leave() = 0;
  // Only the leader calls these two.
  virtual Task<Status<std::string>> change(SwarmEntry entry) = 0;
  virtual Task<Status<std::string>> remove(std::string entry) = 0;

  virtual Result<std::optional<SwarmRecord>, std::string> record() = 0;
  virtual Status<std::string> write_record(const SwarmRecord& record) = 0;  // syncs before it returns
};

// The swarm's state and the nodes' status, shared through etcd.
class SwarmRegistry {
 public:
  struct Contents {
    std::optional<SwarmState> state;
    uint64_t revision = 0;  // of the state's last change; 0 without a state
    std::vector<SwarmPeer> peers;
  };
  virtual ~SwarmRegistry() = default;
  virtual Task<Result<Contents, std::string>> read() = 0;
  // Returns false if the state was changed after `revision`.
  virtual Task<Result<bool, std::string>> write(SwarmState state, uint64_t revision) = 0;
  // Publishes this node's status.
  virtual Task<Status<std::string>> report(SwarmStatus status) = 0;
};

class SwarmAgent {
 public:
  struct Parts {
    Loop& loop;
    SwarmEngine& engine;
    SwarmRegistry& registry;
    Group* group;  // the etcd group; null on other nodes, which are never managers
    Log& log;
    // Reconciles the applications while this node leads a healthy swarm. The argument is true on the first call after
    // it became the leader.
    std::function<Task<void>(bool)> applications;
  };
  SwarmAgent(const Parts& parts, SwarmPolicy policy, std::string instance, std::string address);

  // Runs steps until end() is called.
  Task<void> run();
  void end() { ended_ = true; }
  // Polls once and performs one step, which it returns.
  Task<SwarmStep> step();
  // Polls the group once. Runs apart from step(), which a slow Docker call can block.
  Task<void> poll_group();

  // Sets whether this node is about to terminate or reboot.
  void leave_for(Leaving why) { leaving_ = why; }

  const SwarmView& view() const { return seen_; }      // the last complete poll
  const SwarmStep& last() const { return step_; }      // the step decided from it
  const std::string& error() const { return error_; }  // of that step; empty on success

 private:
  Task<void> reconcile();
  Task<void> watch_group();
  Task<void> observe();
  Task<void> report();
  Task<void> perform(SwarmStep step);
  void check(const Status<std::string>& status);

  Parts parts_;
  SwarmPolicy policy_;
  std::string instance_;
  std::string address_;
  bool ended_ = false;
  Leaving leaving_ = Leaving::kNo;
  SwarmView view_;  // the poll in progress
  SwarmView seen_;
  SwarmStep step_;
  std::string error_;
  std::string logged_;
  bool was_leader_ = false;
  std::optional<SwarmStatus> reported_;
  std::optional<SwarmMembership> membership_;
  SwarmTimers timers_;
  Absences absences_;
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
