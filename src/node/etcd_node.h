// All that an etcd node runs: certificates, etcd, the agent that keeps it a member, the leader's duties.
// node/program.cpp makes one.
#pragma once

#include <memory>

#include "node/alarm_sender.h"
#include "node/containers.h"
#include "node/etcd/agent.h"
#include "node/etcd/aws_groups.h"
#include "node/etcd/forwarder.h"
#include "node/etcd/lifecycle_hook.h"
#include "node/etcd/local_etcd.h"
#include "node/etcd/reboot_lock.h"
#include "node/etcd/repository_feed.h"
#include "node/etcd/snapshots.h"
#include "node/leader_duties.h"
#include "node/node_monitor.h"
#include "node/program.h"
#include "node/repair/node_observer.h"
#include "node/role_node.h"
#include "node/runtime/activity.h"
#include "node/runtime/certificates.h"
#include "node/runtime/image_ages.h"
#include "node/runtime/journal.h"
#include "node/runtime/report_page.h"

namespace terrace::node {

class EtcdNode final : public RoleNode {
 public:
  EtcdNode(const ProgramEffects& effects, const ProgramOptions& options, const Settings& settings, aws::Client& client,
           InstanceMetadata& metadata, NodeMonitor& monitor);

  Task<void> run() override;
  Task<void> stop() override;
  RebootLock& reboot_lock() override { return reboot_lock_; }
  RepositoryFeed& repository_feed() override { return feed_; }
  BucketWatch* bucket_watch() override { return &watch_; }
  bool health(nlohmann::json& document) const override;
  void metrics(Metrics& metrics) const override;

 private:
  Task<void> keep_certificate();
  Task<Status<>> renew_certificate();
  Task<void> keep_etcd_current();
  Task<Status<>> reload_trust();
  Task<void> follow_upgrades();
  bool can_restart_etcd() const;
  Task<Result<bool>> restart_in_turn(std::string purpose);
  std::vector<std::string> own_endpoint() const;
  std::vector<std::string> own_address() const;
  std::string start_failure() const;
  Task<bool> may_be_without_one();
  std::string trouble_after_reboot() const;
  Task<bool> may_reboot_one();
  Task<bool> prepare_reboot();

  const ProgramEffects& effects_;
  const ProgramOptions& options_;
  const Settings& settings_;
  aws::Client& client_;
  InstanceMetadata& metadata_;
  NodeMonitor& monitor_;
  Journal log_;
  NodeCertificate certificate_;
  EtcdClient etcd_;
  BucketStore store_;
  Activity activity_;
  BucketWatch watch_;
  AwsGroups groups_;
  OwnTermination termination_;
  std::unique_ptr<Supervisor> supervisor_;
  LocalEtcd process_;
  Snapshots snapshots_;
  EtcdAgent agent_;
  CertificateSigner signer_;
  LeaderDuties duties_;
  EtcdRepositoryFeed feed_;
  Forwarder forwarder_;
  ImageAges image_ages_;
  Registration registration_;
  Containers containers_;
  RebootLock reboot_lock_;
  Journal repair_log_{effects_.clock, "repair"};
  NodeObserver node_observer_;
  Repairer repairer_;
  std::optional<int64_t> ca_expiry_;  // seconds since 1970
  AlarmSender alarms_;
  Event certified_;
  bool ended_ = false;
};

}  // namespace terrace::node
