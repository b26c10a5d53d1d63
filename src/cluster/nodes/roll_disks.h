// The data disks of a roll. It gets the new node into the old one's zone, asks the swarm leader for the handover, and
// keeps a node from being terminated while a disk needs it.
#pragma once

#include <functional>

#include "base/age.h"
#include "cluster/edits/data_loss.h"
#include "cluster/nodes/disk_plan.h"
#include "cluster/nodes/handover_step.h"
#include "cluster/nodes/roll_effects.h"

namespace terrace::cluster {

class RollDisks {
 public:
  // The roll owns all of these, and renews the facts at each look. Only this class changes `record.subnets`, and
  // begins `record.handover`.
  struct Parts {
    const Cluster& cluster;
    Reporter& reporter;
    RollEffects& effects;
    RollView& view;
    const DiskBook& book;
    const std::optional<AppsReport>& apps;
    RollRecord& record;
    std::function<Status<>()> save_record;
  };
  explicit RollDisks(Parts parts) : parts_(std::move(parts)) {}

  // Takes up the handover of an interrupted roll. A roll back does not wait for its tasks.
  void resume(bool rolls_back);
  // As plan_disks(). Fails if the group can't be narrowed safely.
  Status<> make_plan(NodeVolumes& lost, NodeVolumes& moved);
  const DiskPlan& plan() const { return plan_; }
  bool has_handovers() const;
  // Returns whether the node's disk goes to another node after its termination.
  bool follows(const std::string& id) const;
  // Returns whether the node has a kept disk, or is about to get one.
  bool is_involved(const std::string& id) const;
  // Returns a node without a kept disk, if AWS might choose one with a disk from a group that shrinks.
  std::string spare_node() const;

  // Returns the only subnet in which the next node must be launched, or an empty string. Save the record before use.
  std::string narrow();
  // Restores the subnets once the instance exists, or its zone has failed to launch it.
  Status<> widen_when_due();
  Status<> widen();
  void widen_or_warn();

  // Returns a wait in place of a step whose nodes may not go yet. Volumes that are copied instead join `losses.moved`.
  Result<RollStep> before(RollStep step, Losses& losses);
  // Returns a wait until the handover has ended. One that has gone back then stays in the record.
  Result<std::optional<RollStep>> follow_handover(Losses& losses);
  // Returns whether the last look has shown the disk on the new node, and tasks missing.
  bool lacks_tasks() const { return lacks_tasks_; }
  Status<> hand_back();

  // Reads the records again, and fails unless all data on the node outlives it or is among the `approved` losses.
  Status<> prepare_termination(const std::string& id, Losses approved);

 private:
  int64_t now() const { return whole_seconds(parts_.cluster.aws_time()); }
  const Node& node_of(const std::string& id) const;
  const AppsReport* recent_report() const;
  bool hands_over(const std::string& id) const;
  Result<RollStep> begin_handover(const Node& old, const Node& successor);
  Status<> request(RollHandover handover);
  Status<> send();
  Status<> end_handover();
  Status<> copy_instead(const std::string& id, const std::string& cause, Losses& losses);

  Parts parts_;
  DiskPlan plan_;
  std::set<std::string> had_volumes_;  // the instances that had some when the plan was made
  std::optional<int64_t> narrowed_;    // when this run has narrowed the group
  bool is_resumed_ = false;            // an earlier run has begun the handover
  bool is_sent_ = false;               // by this run
  bool skips_tasks_ = false;
  bool lacks_tasks_ = false;
};

}  // namespace terrace::cluster
