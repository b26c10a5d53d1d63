// The etcd agent of one node: looks, decides (node/etcd/membership.h), takes one step, again and again. The node's
// program and the simulation run it.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/random.h"
#include "node/etcd/cluster_groups.h"
#include "node/etcd/effects.h"
#include "node/etcd/membership.h"
#include "node/etcd/recovery.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

// Held by the node that changes the members, or takes its own etcd away for a moment.
inline constexpr const char* kMembershipLock = "terrace/etcd/membership";

struct AgentEffects {
  Loop& loop;
  Clock& clock;
  Random& random;
  EtcdCluster& etcd;
  EtcdProcess& process;
  DurableStore& store;
  ObjectCache& cache;  // of the store
  ClusterGroups& groups;
  Termination& termination;
  Backups& backups;
  Log& log;
  // Whether this node, which is to go, has a place in the swarm of its containers still.
  std::function<bool()> in_swarm = {};
  std::function<Duration()> clock_offset = {};  // how far AWS's clock is ahead
};

struct Identity {
  std::string instance;
  std::string address;
};

class EtcdAgent {
 public:
  EtcdAgent(const AgentEffects& effects, Policy policy, Identity me);

  // Steps until end() is called.
  Task<void> run();
  void end() { ended_ = true; }
  // One look and one step. Gives what was done.
  Task<Action> step();

  // As the last look saw it, never half of one, and what the last step decided.
  const View& view() const { return seen_; }
  const Action& action() const { return action_; }
  const std::string& error() const { return error_; }   // of the last step; empty where it went well
  const EtcdStatus& status() const { return status_; }  // this node's etcd
  uint64_t changes() const { return changes_; }         // of the membership, made by this node

 private:
  Task<void> round();
  Task<void> observe();
  void observe_disk();
  Task<void> observe_group();
  Task<void> observe_members();
  Task<void> observe_store();
  Task<void> read_marker();
  Task<void> read_reports();
  Task<void> observe_etcd();
  Task<void> ask_for_members(std::string endpoint);
  Task<void> ask_for_health(size_t member);
  Task<void> read_report(std::string key);
  Task<void> perform(Action action);
  Task<void> report();
  Task<void> seed();
  Task<Status<>> restore_data(uint64_t generation, std::string request, std::string snapshot);
  Task<void> recover();
  Task<void> commit();
  Task<void> write_marker(Marker marker, std::string etag);
  Task<void> confirm();
  Task<void> rewrite_marker();
  Task<void> add_me();
  Task<void> join(uint64_t member);
  Task<void> promote(uint64_t member);
  Task<void> move_leader(Action action);
  Task<void> remove(uint64_t member);
  Task<void> save();
  Task<void> extend();
  Task<void> await_report_without_me();
  Task<void> release();
  Task<void> perform_under_lock(Action action);
  Task<void> publish();
  Task<void> back_up(Action action);
  Task<void> start(EtcdStart how);
  Duration aws_time() const;
  void failed(const std::string& what);
  void check(const Status<>& status);

  AgentEffects effects_;
  Policy policy_;
  Identity me_;
  Recovery recovery_;
  bool ended_ = false;
  View view_;  // the look that is under way
  View seen_;  // the last whole one
  Action action_;
  std::string error_;
  EtcdStatus status_;
  uint64_t changes_ = 0;

  bool is_idle_ = false;  // the next look may use caches
  Duration listed_{0};    // when the group of `view_` was listed
  Absences absences_;
  std::map<uint64_t, Duration> learners_;     // since when each has been one
  std::map<std::string, std::string> known_;  // endpoints that have been members', by address
  std::optional<Report> reported_;
  std::optional<std::string> published_;
  std::optional<Duration> silent_since_;  // the store
  std::optional<Duration> no_quorum_since_;
  bool saw_forming_ = false;
  std::optional<Duration> terminating_since_;
  Duration extended_after_{0};
  Duration extend_tried_after_{0};
  std::string restore_;  // the request that the marker made last, and since when it does
  Duration restore_since_{0};
  bool saved_ = false;
  bool released_ = false;
  std::optional<Duration> backed_up_;  // before a change that has not been made yet
  std::string said_;
  WarnOnce warnings_{effects_.log};
};

}  // namespace terrace::node
