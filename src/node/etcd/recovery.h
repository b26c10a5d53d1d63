// Decides whether a node may restore a snapshot without an operator, and keeps the record that this rests on. It may
// once EC2 has shown that every instance with etcd's data is terminated. docs/internals/node-design.md has the reasons.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/log.h"
#include "node/etcd/cluster_groups.h"
#include "node/etcd/effects.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

class Recovery {
 public:
  struct Parts {
    EtcdCluster& etcd;
    DurableStore& store;
    ClusterGroups& groups;
    Log& log;
    std::function<Duration()> aws_time;
  };
  Recovery(Parts parts, const Policy& policy) : parts_(std::move(parts)), policy_(policy) {}

  // For a node that finds no quorum. Stores the terminations that EC2 shows, and why the node waits. Returns nullopt
  // while it is not for this node to say.
  Task<std::optional<RestorePlan>> plan(const View* view);
  // A snapshot that fails too often is passed over. See EtcdProcess::restore for the codes.
  void note_failure(const std::string& snapshot, Error::Code code);
  // Records the restore that this node is about to commit.
  Task<Status<>> announce(const View* view);
  // For the leader's node. Records who is no longer a member, and that an automatic restore has happened.
  Task<void> settle(const View* view);

 private:
  struct Failures {
    int loads = 0;
    int downloads = 0;
  };
  using Instances = std::set<std::string>;

  Task<RestoreWait> examine(const View* view, EtcdRecovery* record);
  Task<RestoreWait> check_pauses(const View* view, Instances holders);
  Task<RestoreWait> choose_snapshot(const View* view);
  // Returns the instances that may have data, or the key of an object that can't be read.
  Task<Result<Instances, std::string>> read_holders(const View* view, const EtcdRecovery* record);
  Task<Result<Instances>> list_reporters();
  Task<Status<>> store_members(const View* view);

  Parts parts_;
  const Policy& policy_;
  std::map<std::string, Failures> failures_;  // by snapshot
  std::optional<Duration> exhausted_since_;   // all snapshots have failed
  bool has_run_etcd_ = false;                 // on a snapshot
  std::string snapshot_;                      // the newest that has not
  Instances passed_over_;
  RestoreWait wait_;
  Duration next_look_{0};
  std::optional<Duration> allowed_since_;
  std::optional<Duration> silent_since_;  // the etcd on the restored data
  std::string settled_;                   // the members and instances that the record was last compared with
  Duration next_settling_{0};
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
