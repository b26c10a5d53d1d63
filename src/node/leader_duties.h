// What the node of etcd's leader does for the whole cluster: signs certificates for others, takes snapshots on schedule
// and on request, defragments, clears alarms, publishes the state of things. Each etcd node has one; it works where the
// agent says that this node leads.
#pragma once

#include <memory>
#include <string>

#include "node/etcd/agent.h"
#include "node/etcd/snapshots.h"
#include "node/runtime/bucket_watch.h"
#include "node/runtime/certificate_requests.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/machines.h"
#include "node/updates/update_keeper.h"
#include "records/catalog.h"
#include "records/cluster/etcd.h"
#include "records/storage/cached_record.h"

namespace terrace::node {

class LeaderDuties {
 public:
  struct Parts {
    Loop& loop;
    const Clock& clock;
    EtcdAgent& agent;
    EtcdClient& etcd;
    BucketStore& store;
    BucketWatch& watch;
    ClusterGroups& groups;
    Activity& activity;
    Snapshots& snapshots;
    CertificateSigner& signer;
    Log& log;
    std::string flannel;  // its network; empty for none
  };
  explicit LeaderDuties(const Parts& parts) : parts_(parts) {}
  Task<void> keep();
  bool leads() const;
  // Wall time of the newest snapshot that is known here.
  std::optional<Duration> newest_snapshot() const { return newest_snapshot_; }
  const UpdateReport& updates() const { return updates_.report(); }

 private:
  Task<void> round();
  Task<void> poll_for_requests();
  Task<void> poll_groups(Duration max_age);
  Task<void> back_up();
  Task<void> trim_snapshots();
  Task<void> answer_request();
  Task<void> keep_updates();
  Task<Result<bool>> is_gone(std::string instance);
  Task<void> publish();
  Task<void> publish_registry();
  Task<Status<>> record_node_events(Machines registered);
  // Returns the state of `cluster`, without a time. Adds the members that are out of space to `full`.
  Task<ClusterReport> inspect(const Cluster& cluster, std::vector<Alarm>& full);
  Task<void> configure_flannel();
  Task<void> make_space(std::vector<Member> members, std::vector<Alarm> alarms);
  // Of those that are `larger_than` bytes, and of which at least the part `unused` is not in use.
  Task<void> defragment(std::vector<Member> members, uint64_t larger_than, double unused);
  // One duty, whose faults are not the others'.
  Task<void> fulfil(std::string what, Task<void> duty);
  Task<void> answer_certificate_requests();

  Parts parts_;
  bool led_ = false;
  std::optional<Duration> newest_snapshot_;
  std::optional<Duration> snapshot_tried_;  // monotonic
  std::optional<Duration> published_;       // monotonic
  std::optional<Duration> inspected_;       // monotonic
  std::optional<Duration> space_made_;      // monotonic
  Duration polled_{0};                      // monotonic: the last poll for requests
  bool polls_bucket_next_ = true;
  std::optional<Duration> registry_published_;   // monotonic
  std::shared_ptr<const GroupListing> listing_;  // the last one that succeeded
  std::set<std::string> running_;                // the instances of the groups, without those that are leaving
  std::set<std::string> registered_;
  std::map<std::string, Duration> joining_;  // since when each running instance has been unregistered; monotonic
  std::string published_state_;              // the parts of the last report whose changes are published at once
  std::string published_members_;
  std::optional<Duration> defragmented_;
  bool flannel_configured_ = false;
  std::optional<BackupAnswer> backup_;
  CachedRecord<NodeLog> node_log_{parts_.store, kNodeLog};
  UpdateKeeper updates_{{parts_.clock, parts_.etcd, parts_.log,
                         [this](std::string instance) { return is_gone(std::move(instance)); },
                         [this](const std::string& instance) { return registered_.contains(instance); }}};
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
