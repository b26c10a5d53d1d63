// What the node of etcd's leader does for the whole cluster: signs certificates for others, takes snapshots on schedule
// and on request, defragments, clears alarms, publishes the state of things. Each etcd node has one; it works where the
// agent says that this node leads.
#pragma once

#include <memory>
#include <string>

#include "node/etcd/agent.h"
#include "node/etcd/cluster_report.h"
#include "node/etcd/snapshots.h"
#include "node/runtime/certificate_requests.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/machines.h"

namespace terrace::node {

class LeaderDuties {
 public:
  struct Parts {
    Loop& loop;
    const Clock& clock;
    EtcdAgent& agent;
    EtcdClient& etcd;
    BucketStore& store;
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

 private:
  Task<void> round();
  Task<void> back_up();
  Task<void> answer_request();
  Task<void> free_reboot_places();
  Task<Result<bool, std::string>> is_gone(std::string instance);
  Task<void> publish();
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
  std::optional<Duration> bucket_read_;     // monotonic
  Duration led_since_{0};                   // monotonic
  Duration requested_{0};                   // monotonic: when a node asked last
  std::string published_members_;
  std::optional<Duration> defragmented_;
  bool flannel_configured_ = false;
  std::optional<BackupAnswer> backup_;
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
