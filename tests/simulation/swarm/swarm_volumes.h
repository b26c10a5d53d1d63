// Services with volumes in the simulated swarm: a model of Docker's scheduler, the leader's decisions about volumes,
// and the rule that nothing automatic ends or leaves a node with data.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/apps/tasks/volumes.h"
#include "simulation/swarm/swarm_world.h"

namespace terrace::simulation {

class VolumeWorld final : public SwarmWorld {
 public:
  VolumeWorld(uint64_t seed, node::VolumePolicy policy, bool trace, void (*focus)(SwarmChaos&) = nullptr);
  std::vector<std::string> run();

  // How often a worker was terminated as spare, and a task started on an empty volume.
  int scale_ins() const { return scale_ins_; }
  int losses() const { return losses_; }

 private:
  Task<void> reconcile_applications(SwarmMachine& machine, bool became_leader) override;
  void deploy(Raft& raft, const docker::DockerView& docker);
  void record(const docker::DockerView& docker);
  void scale_in(const docker::DockerView& docker);
  void rebalance(Raft& raft, const docker::DockerView& docker);

  Task<void> schedule();
  void place(const Raft& raft, const std::vector<docker::SwarmNode>& nodes, SimulatedService& service,
             std::string& entry);
  std::vector<docker::SwarmNode> nodes_of(Raft& raft);
  docker::DockerView docker_view(Raft& raft);

  node::VolumePolicy volume_policy_;
  VolumeLedger ledger_;  // in the bucket
  node::GoneInstances gone_;
  std::string spare_;
  Duration spare_since_{0};
  std::set<std::pair<std::string, std::string>> rebalanced_;

  // The truth about the service "db".
  const SwarmMachine* data_ = nullptr;  // where its task last ran
  bool is_recorded_ = false;            // a leader has seen it there
  bool may_start_empty_ = false;        // an operator has said so
  int scale_ins_ = 0;
  int losses_ = 0;
};

}  // namespace terrace::simulation
