// Replacing the nodes of a group in turn: what to do next, from what is seen now. Nothing is remembered between two
// looks, so that a roll that was killed goes on where it was. `terrace roll` looks, asks here, and does it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/groups.h"
#include "cluster/health/health.h"

namespace terrace::cluster {

struct RollView {
  Group group;
  int64_t config_changed_s = 0;      // since 1970; a node that was launched before it has an older configuration
  std::set<std::string> configured;  // unless it is one of these, which have applied the newest one since
  // Of etcd: the instances that are voters and answer, as the leader's node published them. Nothing for other roles.
  std::optional<std::vector<std::string>> voters;
  std::vector<std::string> members;         // of etcd: the voters that it counts, well or not
  std::set<std::string> without_data;       // of etcd: the instances that are known to have none
  std::map<std::string, NodeStage> stages;  // as `terrace status` has them
  std::string unknown;                      // why the reports do not tell which nodes work; empty if they do
  // False at an emulator where no node has ever reported. There, a node in service counts as ready.
  bool expects_reports = true;
  // The instances that the load balancer sends requests to. Nothing for a group without one.
  std::optional<std::vector<std::string>> routed;
  std::vector<std::string> short_of_tasks;  // applications that have lost tasks since the roll began
  std::vector<std::string> with_tasks;      // instances on which tasks run, as the same report has it
  // The instances on which the global services have started, if there are any.
  std::optional<std::set<std::string>> prepared;
  std::map<std::string, std::string> with_runs;  // a run on each instance that has one: "report of shop"
  std::map<std::string, std::string> stopping;   // StoppingTask::text() of a task on each instance that has one
  std::vector<std::string> to_go;                // instances that are to be replaced though they are up to date
  std::vector<std::string> asked;      // instances whose end was already asked for, and that may still be listed
  std::set<std::string> without_disk;  // instances that have given their data disk away, and run no Docker
  std::set<std::string> in_handover;   // instances that give or take one now
  std::string awaited_disk;            // what a disk that has left its node waits for; empty if none does
  bool has_handovers = false;          // to come. Each needs a new node of its own, in its zone
  int64_t max_unavailable = 1;
  int64_t max_surge = 0;        // nodes that may be there beyond the group's size; not for etcd
  std::optional<int64_t> size;  // that the group has when the roll is done; nothing: as now
};

struct RollStep {
  enum class Kind : uint8_t { kDone, kWait, kReplace, kRefuse, kResize };
  Kind kind = Kind::kDone;
  std::vector<std::string> instances;  // to be replaced now
  std::string why;                     // of a wait or a refusal, for a person
  int64_t desired = 0;                 // the group's capacity after a step that replaces or resizes
  bool awaits_run = false;             // which has a timeout of its own
};

// The nodes that new ones would differ from: of another version of the launch template, or launched before the
// configuration changed; and those that are to go, or have no data disk.
// Those that don't work come first, then the oldest.
std::vector<Node> outdated_nodes(const RollView& view);

// Returns whether the instance is in the group, and is not being terminated.
bool is_staying(const RollView& view, const std::string& id);

// Returns whether the node is known to do no work: it has failed or is not registered, and has no tasks.
bool is_down(const RollView& view, const Node& node);

// Returns how many nodes may be there beyond the group's size. etcd gets one if it cannot spare a member.
int64_t surge_of(const RollView& view);

// Returns whether etcd keeps its quorum without these instances. True for other roles.
bool keeps_quorum_without(const RollView& view, const std::vector<std::string>& instances);

// The nodes that are up to date: those that work, or those that don't yet.
std::vector<std::string> new_nodes(const RollView& view, bool ready);

// Never lets fewer nodes be ready than its size - max_unavailable; of etcd one at a time, and never fewer than its
// quorum. A node that was not seen to work counts as missing. No node goes while the tasks of the one before have not
// started elsewhere.
RollStep next_roll_step(const RollView& view);

// Returns the wait for a task on an old node that is within its grace period, if there is one.
std::optional<RollStep> wait_for_stopping_task(const RollView& view);

}  // namespace terrace::cluster
