// All that a node runs which is no member of etcd: a certificate that it asked for, etcd on its loopback, its place in
// the registry. node/program.cpp makes one for workers and admiral.
#pragma once

#include "node/containers.h"
#include "node/etcd/forwarder.h"
#include "node/etcd/member_list.h"
#include "node/etcd/reboot_lock.h"
#include "node/etcd/repository_feed.h"
#include "node/node_monitor.h"
#include "node/program.h"
#include "node/role_node.h"
#include "node/runtime/certificate_requests.h"
#include "node/runtime/journal.h"
#include "node/swarm/machines.h"

namespace terrace::node {

class ClientNode final : public RoleNode {
 public:
  ClientNode(const ProgramEffects& effects, const ProgramOptions& options, const Settings& settings,
             aws::Client& client, InstanceMetadata& metadata, NodeMonitor& monitor);

  Task<void> run() override;
  Task<void> stop() override;
  RebootLock& reboot_lock() override { return reboot_lock_; }
  RepositoryFeed& repository_feed() override { return feed_; }
  bool health(nlohmann::json& document) const override;
  void metrics(Metrics& metrics) const override;

 private:
  Task<void> keep_certificate();

  const ProgramEffects& effects_;
  const Part part_;
  const Settings& settings_;
  NodeMonitor& monitor_;
  Journal log_;
  NodeCertificate certificate_;
  EtcdClient etcd_;
  BucketStore store_;
  CertificateRequester requester_;
  MemberList members_;
  EtcdRepositoryFeed feed_;
  Forwarder forwarder_;
  Registration registration_;
  Containers containers_;
  RebootLock reboot_lock_;
  Event certified_;
  Event stopped_;
};

}  // namespace terrace::node
