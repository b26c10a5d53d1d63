// The swarm's agent of one node: looks, decides (node/swarm/swarm.h), takes one step, again and again. The node's
// program and the simulation run it.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/result.h"
#include "node/etcd/effects.h"
#include "node/runtime/complaints.h"
#include "node/swarm/swarm.h"

namespace terrace::node {

// Docker's engine on this node, and its data. Errors are in Docker's words.
class SwarmEngine {
 public:
  virtual ~SwarmEngine() = default;
  virtual Task<Result<Engine, std::string>> look() = 0;
  // Begins a swarm; with `force` goes on with the one there is, without its other managers.
  virtual Task<Status<std::string>> init(bool force) = 0;
  // As a worker that gets no tasks, by one of `addresses`.
  virtual Task<Status<std::string>> join(std::vector<std::string> addresses, std::string token) = 0;
  // Whatever it is in; the record goes, too. What ran for the swarm ends.
  virtual Task<Status<std::string>> leave() = 0;
  // Those of the leader.
  virtual Task<Status<std::string>> change(SwarmEntry entry) = 0;
  virtual Task<Status<std::string>> remove(std::string entry) = 0;

  virtual Result<std::optional<SwarmRecord>, std::string> record() = 0;
  virtual Status<std::string> write_record(const SwarmRecord& record) = 0;  // synced when it returns
};

// What all nodes know of the swarm and of each other: etcd.
class SwarmRegistry {
 public:
  struct Look {
    std::optional<SwarmState> state;
    uint64_t revision = 0;  // of the state's last change; 0 where there is none
    std::vector<SwarmPeer> peers;
  };
  virtual ~SwarmRegistry() = default;
  virtual Task<Result<Look, std::string>> read() = 0;
  // False where the state was changed after `revision`.
  virtual Task<Result<bool, std::string>> write(SwarmState state, uint64_t revision) = 0;
  // What this node says of itself.
  virtual Task<Status<std::string>> tell(SwarmStanding standing) = 0;
};

class SwarmAgent {
 public:
  struct Parts {
    Loop& loop;
    SwarmEngine& engine;
    SwarmRegistry& registry;
    Group* group;  // the one of etcd; none on other nodes, whose engines are never managers
    Log& log;
    // The applications' turn, while this node keeps the swarm and has nothing else to do; true the first time since it
    // does.
    std::function<Task<void>(bool)> applications;
  };
  SwarmAgent(const Parts& parts, SwarmPolicy policy, std::string instance, std::string address);

  // Steps until end() is called.
  Task<void> run();
  void end() { ended_ = true; }
  // One look and one step. Gives what was done.
  Task<SwarmStep> step();
  // One look at the group, which goes on while Docker keeps a call waiting.
  Task<void> look_at_group();

  // This node is to go, or to reboot.
  void leave_for(Leaving why) { leaving_ = why; }

  const SwarmView& view() const { return seen_; }      // the last whole look
  const SwarmStep& last() const { return step_; }      // what followed from it
  const std::string& error() const { return error_; }  // of that step; empty where it went well

 private:
  Task<void> round();
  Task<void> follow_group();
  Task<void> observe();
  Task<void> tell();
  Task<void> perform(SwarmStep step);
  void check(const Status<std::string>& status);

  Parts parts_;
  SwarmPolicy policy_;
  std::string instance_;
  std::string address_;
  bool ended_ = false;
  Leaving leaving_ = Leaving::kNo;
  SwarmView view_;  // the look that is under way
  SwarmView seen_;
  SwarmStep step_;
  std::string error_;
  std::string said_;
  bool keeps_ = false;
  std::optional<SwarmStanding> told_;
  std::optional<SwarmClaim> claim_;
  SwarmMemory memory_;
  Absences absences_;
  Complaints complaints_{parts_.log};
};

}  // namespace terrace::node
