// What the workers' agents do with their data disks, each at its own pace. Docker runs only while one is mounted.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "node/swarm/disk_nodes.h"
#include "simulation/volumes/model_ec2.h"

namespace terrace::simulation {

class ModelNodes final : public node::DiskNodes {
 public:
  ModelNodes(Scenario& scenario, ModelSwarm& swarm, ModelEc2& ec2) : scenario_(scenario), swarm_(swarm), ec2_(ec2) {}

  void advance();
  void report();
  // Returns an empty string if the instance has no data disk mounted.
  std::string mounted_on(const std::string& instance) const;

  Task<Status<>> order(DiskOrders orders) override;
  Task<node::DiskAnswers> ask(std::set<std::string> instances) override;

 private:
  struct Agent {
    std::optional<DiskOrder> order;  // on its root disk
    std::string error;
    int64_t silent_until = 0;
    bool has_joined = false;
    bool has_old_report = false;
  };

  bool responds(const std::string& instance);
  void obey(const std::string& instance, Agent& agent);

  Scenario& scenario_;
  ModelSwarm& swarm_;
  ModelEc2& ec2_;
  DiskOrders orders_;  // in the swarm's state
  std::map<std::string, Agent> agents_;
};

}  // namespace terrace::simulation
