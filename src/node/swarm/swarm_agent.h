// The swarm agent of one node: polls, decides (node/swarm/swarm.h) and performs one step, in a loop. terraced and the
// simulation both run it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/result.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/disk_nodes.h"
#include "node/swarm/swarm.h"
#include "node/swarm/swarm_peers.h"
#include "node/swarm/swarm_store.h"

namespace terrace::node {

// Docker's engine on this node, and its data. Errors are Docker's messages.
class SwarmEngine {
 public:
  virtual ~SwarmEngine() = default;
  // Without `confirm`, the managers that a working engine knows may be those of an earlier poll.
  virtual Task<Result<Engine>> poll(bool confirm) = 0;
  // Creates a swarm. With `force`, continues the current one without its other managers.
  virtual Task<Status<>> init(bool force) = 0;
  // Joins as a drained worker, through one of `addresses`.
  virtual Task<Status<>> join(std::vector<std::string> addresses, std::string token) = 0;
  // Leaves the current swarm and deletes the record. The node's tasks stop.
  virtual Task<Status<>> leave() = 0;
  // Only the leader calls these three.
  virtual Task<Status<>> change(SwarmEntry entry) = 0;
  virtual Task<Status<>> remove(std::string entry) = 0;
  virtual Task<Status<>> set_heartbeat(Duration period) = 0;

  virtual Result<std::optional<SwarmRecord>> record() = 0;
  virtual Status<> write_record(const SwarmRecord& record) = 0;  // syncs before it returns
};

class SwarmAgent final : public DiskNodes {
 public:
  struct Parts {
    Loop& loop;
    SwarmEngine& engine;
    SwarmRegistry& registry;
    DurableStore& bucket;
    ClusterGroups* groups;  // null unless this is an etcd node; other nodes are never managers
    Log& log;
    // Reconciles the applications while this node leads a healthy swarm. The argument is true on the first call after
    // it became the leader.
    std::function<Task<void>(bool)> applications;
    // Moves public services off leaving_entries(). Returns SwarmView::handing_over.
    std::function<Task<std::set<std::string>>(std::map<std::string, Leaving>)> hand_over = {};
    // Is given this node's order for its data disk, in each step while the state has one.
    std::function<void(const DiskOrder&)> obey = {};
  };
  SwarmAgent(const Parts& parts, SwarmPolicy policy, std::string instance, std::string address);

  // Runs steps until end() is called.
  Task<void> run();
  void end() { ended_ = true; }
  // Lets the next step begin without a pause.
  void hurry() { next_step_->set(); }
  // Polls once and performs one step, which it returns.
  Task<SwarmStep> step();

  // Sets whether this node is about to terminate or reboot.
  void leave_for(Leaving why) { leaving_ = why; }

  // Only Parts::applications may call these two.
  Task<Status<>> order(DiskOrders orders) override;
  Task<DiskAnswers> ask(std::set<std::string> instances) override;

  SwarmStatus status() const { return {.membership = membership_, .leaving = leaving_, .has_secret_variables = true}; }
  const SwarmView& view() const { return view_; }      // the last complete poll
  const SwarmStep& last() const { return step_; }      // the step decided from it
  const std::string& error() const { return error_; }  // of that step; empty on success

 private:
  Task<void> reconcile();
  Task<void> watch_absences();
  Task<SwarmView> observe_node();
  Task<SwarmView> observe_cluster(SwarmView view, bool confirm);
  Task<void> report();
  Task<void> raise_heartbeat(const Engine& engine);
  Task<void> change_workers(SwarmStep step);
  Task<void> reconcile_applications();
  Task<void> perform(SwarmStep step);
  void check(const Status<>& status);

  Parts parts_;
  SwarmPolicy policy_;
  std::string instance_;
  std::string address_;
  bool ended_ = false;
  std::shared_ptr<Event> next_step_ = std::make_shared<Event>(parts_.loop);  // a timer can outlast its pause
  Leaving leaving_ = Leaving::kNo;
  SwarmView view_;
  SwarmStep step_;
  std::string error_;
  std::string logged_;
  bool has_reconciled_ = false;  // since this node became the leader
  std::optional<SwarmStatus> reported_;
  std::optional<SwarmMembership> membership_;
  SwarmTimers timers_;
  SwarmStore store_;
  std::optional<SwarmPeers> peers_;  // only on etcd nodes
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
