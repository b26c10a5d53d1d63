// The containers' part of a node: its engine in the cluster's swarm, and what is done before the node goes or reboots.
// Nodes of every role have one; it calls Docker only where node.json has "containers", or had.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "aws/client.h"
#include "node/apps/applications.h"
#include "node/exporter.h"
#include "node/program.h"
#include "node/runtime/complaints.h"
#include "node/runtime/journal.h"
#include "node/runtime/report_page.h"
#include "node/swarm/departures.h"
#include "node/swarm/docker_engine.h"
#include "node/swarm/docker_swarm.h"
#include "node/swarm/machines.h"
#include "node/swarm/swarm_agent.h"

namespace terrace::node {

// The swarm's key and the registry in etcd.
class EtcdSwarmRegistry final : public SwarmRegistry {
 public:
  EtcdSwarmRegistry(EtcdClient& etcd, Registration& registration, std::function<std::vector<std::string>()> endpoints)
      : etcd_(etcd), registration_(registration), endpoints_(std::move(endpoints)) {}
  Task<Result<Look, std::string>> read() override;
  Task<Result<bool, std::string>> write(SwarmState state, uint64_t revision) override;
  Task<Status<std::string>> tell(SwarmStanding standing) override { return registration_.tell(std::move(standing)); }

 private:
  EtcdClient& etcd_;
  Registration& registration_;
  std::function<std::vector<std::string>()> endpoints_;
};

class Containers final : public Reporter {
 public:
  struct Parts {
    const ProgramEffects& effects;
    std::string root;
    const Settings& settings;
    aws::Client& client;
    InstanceMetadata& metadata;
    EtcdClient& etcd;
    Registration& registration;
    std::function<std::vector<std::string>()> endpoints;  // where etcd may be asked now
    Group* group;                                         // of etcd nodes; none on others
    TlsFiles tls;
    const Reporter& node;  // whose metrics are shown
  };
  explicit Containers(const Parts& parts);

  bool is_on() const { return !parts_.settings.containers.empty(); }
  // Until end() is called.
  Task<void> run();
  void end();

  // Whether this node may reboot now, as far as its containers go: they are asked to go elsewhere first.
  Task<bool> may_reboot();
  // Whether the managers can do without one for a while.
  bool can_spare_one() const;
  // Whether this node has a place among the managers that it should leave before it leaves etcd.
  bool holds_back() const;

  bool health(nlohmann::json& document) const override;
  void metrics(Metrics& metrics) const override;

 private:
  Task<void> leave_for_good();
  Task<void> watch_for_end();
  Task<void> keep(bool first);

  Parts parts_;
  Journal log_;
  DockerEngine docker_;
  DockerSwarm engine_;
  EtcdSwarmRegistry registry_;
  SwarmAgent agent_;
  Departures departures_;
  Exporter exporter_;
  BucketStore store_;
  std::optional<Applications> applications_;  // of nodes that may keep the swarm
  bool ended_ = false;
  std::optional<Duration> reboot_asked_;  // when it was last
  std::optional<Duration> leaves_since_;
  bool is_empty_ = false;  // it is to go, and no task runs here any more
  Complaints complaints_{log_};
};

}  // namespace terrace::node
