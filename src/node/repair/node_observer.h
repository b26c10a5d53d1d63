// Implements RepairEffects (repairer.h) with etcd, Docker, the bucket, the nodes' agents and Auto Scaling.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "aws/client.h"
#include "base/processes.h"
#include "base/readiness.h"
#include "node/etcd/etcd_client.h"
#include "node/repair/repairer.h"
#include "node/runtime/settings.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

class NodeObserver final : public RepairEffects {
 public:
  struct Parts {
    Loop& loop;
    Network& network;
    Readiness& readiness;
    aws::Client& client;
    EtcdClient& etcd;
    DurableStore& store;
    const Settings& settings;
    TlsFiles tls;
    std::string docker_socket;
    int agent_port;  // where agents serve their metrics
    std::function<bool()> leads;
  };
  explicit NodeObserver(Parts parts)
      : parts_(std::move(parts)),
        processes_(parts_.readiness),
        docker_(parts_.network, processes_, parts_.docker_socket) {}

  bool leads() const override { return parts_.leads(); }
  Task<std::optional<SwarmSurvey>> survey(std::shared_ptr<const GroupListing> listing) override;
  Task<Status<>> observe(RepairView* view) override;
  Task<Result<bool>> mark_unhealthy(std::string instance) override;

 private:
  using Nodes = std::map<std::string, RepairNode*>;  // by instance

  bool has_swarm() const { return !parts_.settings.containers.empty(); }
  Task<Status<>> read_registry(RepairView* view, const Nodes* nodes);
  Task<void> ask_members(const Cluster* cluster, RepairView* view);
  Task<Status<>> read_bucket(uint64_t cluster_id, RepairView* view, const Nodes* nodes);
  Task<void> probe(RepairNode* node);
  Task<HttpResult> get(std::string url, TlsFiles tls, size_t limit);

  Parts parts_;
  SystemProcesses processes_;
  DockerEngine docker_;
  std::set<std::string> certified_;  // failed nodes that are known to have got a certificate
};

// Returns whether an etcd's metrics show a connection to the member with this id.
bool has_active_peer(const std::string& metrics, uint64_t member);

}  // namespace terrace::node
